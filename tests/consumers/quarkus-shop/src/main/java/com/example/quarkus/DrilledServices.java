package com.example.quarkus;

import jakarta.annotation.Priority;
import jakarta.enterprise.inject.Alternative;
import jakarta.enterprise.inject.Produces;
import java.io.IOException;
import java.net.URI;
import org.eclipse.microprofile.config.inject.ConfigProperty;

/** Puts calls of the drill's server in the place of the example's stand-ins. As most blocking calls, they ignore an interrupt. */
@Alternative
@Priority(1)
class DrilledServices {

    @Produces
    Bank bank(@ConfigProperty(name = "drill.services") String server) {
        return new Bank() {
            @Override
            void charge(long orderId, long cents) throws IOException {
                call(server + "/charge/" + orderId);
            }
        };
    }

    @Produces
    Mailer mailer(@ConfigProperty(name = "drill.services") String server) {
        return new Mailer() {
            @Override
            void sendReceipt(Payment payment) throws IOException {
                call(server + "/receipt/" + payment.orderId);
            }
        };
    }

    private static void call(String url) throws IOException {
        URI.create(url).toURL().openStream().close();
    }
}
