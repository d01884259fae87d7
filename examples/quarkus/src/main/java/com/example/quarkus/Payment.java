package com.example.quarkus;

import io.quarkus.hibernate.orm.panache.PanacheEntityBase;
import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

/** One payment of an order. */
@Entity
@Table(name = "payments")
public class Payment extends PanacheEntityBase {

    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    public long id;

    @Column(name = "order_id")
    public long orderId;

    public long cents;

    @Column(name = "has_receipt")
    public boolean hasReceipt;

    static Payment of(long orderId, long cents) {
        Payment payment = new Payment();
        payment.orderId = orderId;
        payment.cents = cents;
        return payment;
    }
}
