package io.leasehold.examples.springboot;

import io.leasehold.spring.Leased;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Ships each order on one instance at a time. A second request for the same order waits. */
@RestController
class Orders {

    @PostMapping("/orders/{id}/ship")
    @Leased(value = "order/#{#id}", waitFor = "20s", shortLived = true)
    String ship(@PathVariable long id) throws InterruptedException {
        Thread.sleep(200); // the work
        return "shipped\n";
    }
}
