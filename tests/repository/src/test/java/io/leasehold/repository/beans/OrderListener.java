package io.leasehold.repository.beans;

import io.leasehold.spring.Leased;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.stereotype.Component;

/** Locks each order, as the page on message listeners shows. */
@Component
class OrderListener {
    private final Shop shop;

    OrderListener(Shop shop) {
        this.shop = shop;
    }

    @KafkaListener(topics = "orders")
    @Leased(value = "order/#{#orderId}", shortLived = true, atMostFor = "4m")
    public void onOrder(String orderId) {
        shop.ship(orderId);
    }
}
