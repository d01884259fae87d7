package com.example.shop;

import io.leasehold.spring.CurrentLease;
import org.springframework.stereotype.Component;

/** A permission that loads the order. */
@Component
public class Access {

    private final Orders orders;
    private final Race race;

    Access(Orders orders, Race race) {
        this.orders = orders;
        this.race = race;
    }

    public boolean allows(long orderId) {
        boolean exists = orders.findById(orderId).isPresent();
        if (CurrentLease.find().isEmpty()) {
            race.awaitOtherRequest();
        }
        return exists;
    }
}
