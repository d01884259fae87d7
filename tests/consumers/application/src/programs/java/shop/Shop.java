package shop;

import com.sun.net.httpserver.HttpServer;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.type.SqlTypes;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JsonNaming;

/** Takes no lease. It prints which cache, HTTP client and JSON mapper Spring Boot and Hibernate have chosen from its class path. */
@NullMarked
@EnableCaching
@SpringBootApplication
public class Shop {

    /** Only Jackson 3 reads this annotation. */
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    public record Address(String postalCode) {}

    @Entity(name = "Purchase")
    public static class Purchase {
        @Id
        long id = 1;

        @JdbcTypeCode(SqlTypes.JSON)
        Address address = new Address("1000");
    }

    public static void main(String[] arguments) throws IOException {
        try (var shop = SpringApplication.run(Shop.class, arguments)) {
            System.out.println("cache: " + shop.getBean(CacheManager.class).getClass().getSimpleName());
            System.out.println("builder's requests: " + requestsOfOnePayment(shop.getBean(RestClient.Builder.class).build()));
            System.out.println("plain requests: " + requestsOfOnePayment(RestClient.create()));
            System.out.println("column: " + storedColumn(shop));
        }
    }

    /** What arrives at a bank that answers 503: the client's name without its version, and the body. */
    private static List<String> requestsOfOnePayment(RestClient client) throws IOException {
        List<String> arrived = new CopyOnWriteArrayList<>();
        HttpServer bank = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        bank.createContext("/", exchange -> {
            String agent = exchange.getRequestHeaders().getFirst("User-Agent").split("/")[0];
            arrived.add(agent + " " + new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            exchange.sendResponseHeaders(503, -1);
            exchange.close();
        });
        bank.start();
        try {
            client.post()
                    .uri("http://127.0.0.1:" + bank.getAddress().getPort())
                    .body(new Address("1000"))
                    .exchange((_, answer) -> answer.getStatusCode());
            return arrived;
        } finally {
            bank.stop(0);
        }
    }

    private static String storedColumn(ApplicationContext shop) {
        shop.getBean(EntityManagerFactory.class).runInTransaction(entities -> entities.persist(new Purchase()));
        return shop.getBean(JdbcTemplate.class).queryForObject("select address from purchase", String.class);
    }
}
