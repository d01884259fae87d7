package io.leasehold.examples.wallet;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Starts one instance of the wallet. */
@SpringBootApplication
@EnableCaching
@EnableResilientMethods
@EnableScheduling
public class Application {

    public static void main(String... arguments) {
        SpringApplication.run(Application.class, arguments);
    }
}
