package com.example.shop;

import org.springframework.stereotype.Component;

/** An ownership check, which loads the order. */
@Component
public class Access {

    private final Orders orders;

    Access(Orders orders) {
        this.orders = orders;
    }

    public boolean owns(String user, long orderId) {
        return orders.findById(orderId).filter(order -> order.belongsTo(user)).isPresent();
    }
}
