package com.example.shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Lob;
import jakarta.persistence.Table;

@Entity(name = "ShopOrder")
@Table(name = "orders")
class Order {
    @Id
    private long id;

    private long paid;

    /** PostgreSQL reads it only in a transaction. */
    @Lob
    private String remarks;

    void addPayment(long cents) {
        paid += cents;
    }
}
