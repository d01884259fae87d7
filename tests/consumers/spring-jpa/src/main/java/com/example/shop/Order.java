package com.example.shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

@Entity(name = "ShopOrder")
@Table(name = "orders")
class Order {
    @Id
    private long id;

    private long paid;

    private String owner;

    boolean belongsTo(String user) {
        return owner.equals(user);
    }

    void addPayment(long cents) {
        paid += cents;
    }
}
