package com.example.shop;

import io.leasehold.spring.Leased;
import jakarta.persistence.EntityManager;
import jakarta.persistence.LockModeType;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** The first method follows the advice of the manual. The others are its variants. */
@Service
class Till {

    private final Orders orders;
    private final EntityManager entities;

    Till(Orders orders, EntityManager entities) {
        this.orders = orders;
        this.entities = entities;
    }

    @Leased(value = "order/#{#orderId}", waitFor = "5s", shortLived = true)
    @Transactional
    public void pay(long orderId, long cents) {
        Order order = orders.findById(orderId).orElseThrow();   // the first read of the order
        order.addPayment(cents);
    }

    @Leased(value = "order/#{#orderId}", waitFor = "5s", shortLived = true)
    @Transactional
    public void payRefreshed(long orderId, long cents, LockModeType lock) {
        Order order = orders.findById(orderId).orElseThrow();
        entities.flush();
        entities.refresh(order, lock);
        order.addPayment(cents);
    }

    @Leased(value = "order/#{#orderId}", waitFor = "5s", shortLived = true)
    @Transactional
    public void payFoundAgain(long orderId, long cents) {
        entities.flush();
        entities.detach(orders.findById(orderId).orElseThrow());
        entities.find(Order.class, orderId, LockModeType.PESSIMISTIC_WRITE).addPayment(cents);
    }

    @PreAuthorize("@access.owns(#user, #orderId)")
    @Leased(value = "order/#{#orderId}", waitFor = "5s", shortLived = true)
    @Transactional
    public void payOwn(String user, long orderId, long cents) {
        orders.findById(orderId).orElseThrow().addPayment(cents);
    }
}
