package com.example.micronaut;

import io.micronaut.data.annotation.Id;
import io.micronaut.data.annotation.MappedEntity;

/** An order, with the sum of its payments in cents. */
@MappedEntity("orders")
public record Order(@Id long id, long paid) {}
