package io.leasehold.spring.boot;

import io.leasehold.LeaseClient;
import io.leasehold.testing.TestLeases;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * On a test with {@code @SpringBootTest}, or a slice such as {@code @JdbcTest}: replaces the application's {@link LeaseClient} by that of a {@link TestLeases} bean. No server is
 * needed, and leases end when the test says so. The application adds {@code io.leasehold:leasehold-testing} to its tests.
 *
 * <pre>{@code
 * @SpringBootTest
 * @AutoConfigureTestLeases
 * class ReportTest {
 *     @Autowired TestLeases leases;
 * }
 * }</pre>
 *
 * <p>What a test method does to the leases is undone after it, as {@link TestLeases#beginTest()} describes. All contexts
 * {@linkplain TestLeases#openWithSharedTokens() share their tokens}, so they can pass the gate of one database.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Import(TestLeasesConfiguration.class)
@ImportAutoConfiguration(LeaseholdAutoConfiguration.class)
public @interface AutoConfigureTestLeases {

    /**
     * Whether the leases are reset after each test method.
     *
     * @return false for ordered methods that build on each other's leases
     */
    boolean reset() default true;
}

@Configuration(proxyBeanMethods = false)
class TestLeasesConfiguration {

    @Bean
    TestLeases testLeases() {
        return TestLeases.openWithSharedTokens();
    }

    @Bean
    LeaseClient leaseClient(TestLeases leases) {
        return leases.client();
    }
}
