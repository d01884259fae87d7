package com.example.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import io.leasehold.spring.Leased;
import io.leasehold.spring.boot.AutoConfigureTestLeases;
import io.leasehold.testing.TestLeases;
import java.time.LocalDate;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Service;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.WebApplicationContext;

/** A busy key is HTTP 409, and a hit in the cache needs no key. */
@SpringBootTest(properties = {"spring.datasource.url=jdbc:h2:mem:busy", "rates.wait=0s"})
@AutoConfigureTestLeases
@Import({BusyKeyTest.Pages.class, BusyKeyTest.Rates.class, BusyKeyTest.RateLoader.class, ConcurrentMapCacheManager.class})
class BusyKeyTest {

    @RestController
    @EnableCaching
    static class Pages {
        @Autowired
        private Rates rates;

        @GetMapping("/rates/{day}")
        String rates(@PathVariable String day) {
            return rates.of(LocalDate.parse(day));
        }
    }

    @Service
    static class Rates {
        @Autowired
        private RateLoader loader;

        @Cacheable(cacheNames = "rates", sync = true)
        public String of(LocalDate day) {
            return loader.load(day);
        }
    }

    @Service
    static class RateLoader {
        @Leased(value = "rates/#{#day}", waitFor = "${rates.wait:10s}")
        public String load(LocalDate day) {
            return "the rates of " + day;
        }
    }

    @Autowired
    private TestLeases leases;

    @Autowired
    private WebApplicationContext application;

    private int statusOf(String path) throws Exception {
        return MockMvcBuilders.webAppContextSetup(application).build().perform(get(path)).andReturn().getResponse().getStatus();
    }

    @Test
    void onlyAMissMeetsTheBusyKey() throws Exception {
        assertThat(statusOf("/rates/2026-03-01")).isEqualTo(200);
        try (var cached = leases.takeOver("rates/2026-03-01");
                var missing = leases.takeOver("rates/2026-03-02")) {
            assertThat(statusOf("/" + cached.key())).isEqualTo(200);
            assertThat(statusOf("/" + missing.key())).isEqualTo(409);
        }
    }
}
