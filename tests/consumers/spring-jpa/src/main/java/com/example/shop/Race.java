package com.example.shop;

/** Lets two requests both make their early reads before either asks for the lease, as happens by chance in production. */
interface Race {
    void awaitOtherRequest();
}
