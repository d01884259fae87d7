package com.example.quarkus;

import io.quarkus.hibernate.orm.panache.PanacheEntityBase;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

/** An order, with the sum of its payments in cents. */
@Entity
@Table(name = "orders")
public class Order extends PanacheEntityBase {

    @Id
    public long id;

    public long paid;
}
