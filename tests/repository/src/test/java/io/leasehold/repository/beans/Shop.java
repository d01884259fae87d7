package io.leasehold.repository.beans;

/** Stands for the reader's own code. */
interface Shop {
    void ship(String orderId);

    void book(String payment);
}
