package com.example.micronaut;

import io.micronaut.context.ApplicationContext;
import io.micronaut.runtime.Micronaut;

/** Runs until it is stopped. */
public final class Application {

    private Application() {}

    public static void main(String[] args) {
        ApplicationContext context = Micronaut.run(Application.class, args);
        // Micronaut closes the context itself only if the application has a server
        Runtime.getRuntime().addShutdownHook(new Thread(context::close));
    }
}
