package com.example.micronaut;

import io.micronaut.runtime.Micronaut;

/** Runs until it is stopped. */
public final class Application {

    private Application() {}

    public static void main(String[] args) {
        Micronaut.run(Application.class, args);
    }
}
