package com.example.shop;

import io.leasehold.spring.CurrentLease;
import jakarta.persistence.EntityManager;
import org.springframework.stereotype.Component;

/** A permission that loads the order. */
@Component
public class Access {

    private final Orders orders;
    private final EntityManager entities;
    private final Race race;

    Access(Orders orders, EntityManager entities, Race race) {
        this.entities = entities;
        this.orders = orders;
        this.race = race;
    }

    public boolean allows(long orderId) {
        entities.createNativeQuery("select count(*) as id from orders", Total.class).getResultList();
        boolean exists = orders.findById(orderId).isPresent();
        if (CurrentLease.find().isEmpty()) {
            race.awaitOtherRequest();
        }
        return exists;
    }
}
