package com.example.jobs;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.redis.core.StringRedisTemplate;
import static org.assertj.core.api.Assertions.assertThat;


/** The starter is compiled against the newest Spring Boot's description of the application's Redis, and must fit the oldest too. */
class SpringRedisTest {

    @Test
    void theLeasesAreInTheApplicationsRedis(@TempDir Path directory) throws Exception {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        Process redis = new ProcessBuilder("redis-server", "--bind", "127.0.0.1", "--port", "" + port, "--requirepass", "secret")
                .directory(directory.toFile())
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        try (ConfigurableApplicationContext context = SpringApplication.run(
                        Application.class,
                        "--spring.config.name=none",
                        "--spring.main.web-application-type=none",
                        "--leasehold.use-spring-redis=true",
                        "--spring.data.redis.url=redis://:secret@127.0.0.1:" + port + "/3");
                Lease lease = context.getBean(LeaseClient.class).acquire("order", Duration.ofMinutes(1))) {
            assertThat(context.getBean(StringRedisTemplate.class).keys("*order*")).isNotEmpty();
        } finally {
            redis.destroyForcibly().waitFor();
        }
    }
}
