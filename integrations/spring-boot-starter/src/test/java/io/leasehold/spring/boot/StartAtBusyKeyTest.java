package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.spring.LeaseSkippedEvent;
import io.leasehold.spring.Leased;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.quartz.Job;
import org.quartz.JobExecutionContext;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.Banner;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;

/** Another instance has the key while this one starts. What each instance gets from its own framework is no data. */
class StartAtBusyKeyTest {

    private final String store = "local:" + UUID.randomUUID();

    @AutoClose
    private final LeaseClient other = LeaseClient.open(store);

    @AutoClose
    private final Lease taken = other.acquire("k");

    StartAtBusyKeyTest() throws InterruptedException {}

    @ImportAutoConfiguration(LeaseholdAutoConfiguration.class)
    static class Application {
        final List<LeaseSkippedEvent> skips = new CopyOnWriteArrayList<>();

        @EventListener
        void note(LeaseSkippedEvent event) {
            skips.add(event);
        }
    }

    static class WithWords implements CommandLineRunner {
        @Override
        @Leased("k")
        public void run(String... arguments) {}
    }

    static class WithoutData implements ApplicationRunner, Job {
        @Override
        @Leased("k")
        public void run(ApplicationArguments arguments) {}

        @Override
        @Leased("k")
        public void execute(JobExecutionContext context) {}

        @EventListener
        @Leased("k")
        public void ready(ApplicationReadyEvent event) {}

        @EventListener
        @Leased("k")
        public void accepting(AvailabilityChangeEvent<ReadinessState> event) {}
    }

    static class Waiting implements CommandLineRunner {
        @Override
        @Leased(value = "k", waitFor = "1ms")
        public void run(String... arguments) {}
    }

    private ConfigurableApplicationContext start(Class<?>... beans) {
        return new SpringApplicationBuilder(Application.class)
                .sources(beans)
                .web(WebApplicationType.NONE)
                .bannerMode(Banner.Mode.OFF)
                .registerShutdownHook(false)
                .run("--leasehold.uri=" + store);
    }

    @Test
    void runnersEventsAndJobsOfQuartzAreSkipped() {
        try (ConfigurableApplicationContext context = start(WithWords.class, WithoutData.class)) {
            context.getBean(WithoutData.class).execute(null);
            assertThat(context.getBean(Application.class).skips)
                    .extracting(skip -> skip.method().getName())
                    .containsExactly("run", "run", "ready", "accepting", "execute");
        }
    }

    @Test
    void aRunnerThatHasWaitedInVainFailsTheStartAndNamesTheFix() {
        assertThatThrownBy(() -> start(Waiting.class)).hasStackTraceContaining("ifTaken = SKIP");
    }
}
