package com.example.micronaut;

import io.micronaut.data.jdbc.annotation.JdbcRepository;
import io.micronaut.data.model.query.builder.sql.Dialect;
import io.micronaut.data.repository.CrudRepository;

/** Reads and writes orders. */
@JdbcRepository(dialect = Dialect.POSTGRES)
public interface Orders extends CrudRepository<Order, Long> {}
