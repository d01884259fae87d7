package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.aop.support.AopUtils;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;

/** With virtual threads, Spring Boot chooses a scheduler that has final methods. */
@NullMarked
class QuietStartTest {

    /** Spring warns only once of each class, so this test needs one that no other test has used. */
    static class VirtualScheduler extends SimpleAsyncTaskScheduler {
        VirtualScheduler() {
            setVirtualThreads(true);
        }
    }

    @EnableScheduling
    static class Job {
        @Scheduled(cron = "0 0 3 * * *")
        @Leased("report")
        void run() {}
    }

    @Test
    void aStartWithVirtualThreadsLogsNoWarning() {
        String log = Warnings.during(() -> {
            try (Instance instance = Instance.of(UUID.randomUUID().toString(), VirtualScheduler.class, Job.class)) {
                assertThat(instance.bean(TaskScheduler.class)).matches(AopUtils::isCglibProxy);
            }
        });

        assertThat(log).doesNotContain("WARN");
    }
}
