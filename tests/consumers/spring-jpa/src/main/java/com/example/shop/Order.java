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

    void addPayment(long cents) {
        paid += cents;
    }
}
