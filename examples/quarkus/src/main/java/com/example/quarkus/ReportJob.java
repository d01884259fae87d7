package com.example.quarkus;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.ScheduledJob;
import io.quarkus.runtime.ShutdownEvent;
import io.quarkus.runtime.Startup;
import io.quarkus.scheduler.Scheduled;
import io.quarkus.scheduler.ScheduledExecution;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Every instance is scheduled, and one of them writes each report. */
@Startup
@Singleton
class ReportJob {

    private final ScheduledJob job;
    private boolean isStopping;

    ReportJob(LeaseClient leases) {
        // a nightly job takes Duration.ofMinutes(3)
        Duration ttl = Duration.ofSeconds(3); // shorter than the schedule, so that a crash does not cost the next run
        job = ScheduledJob.of(leases, LeaseSpec.of("report").ttl(ttl));
    }

    @Scheduled(cron = "0/5 * * * * ?", concurrentExecution = Scheduled.ConcurrentExecution.SKIP)
    synchronized void report(ScheduledExecution execution) throws InterruptedException {
        Instant scheduledTime = execution.getScheduledFireTime();
        Instant nextTime = execution.getTrigger().getNextFireTime();
        Optional<Lease> run = isStopping ? Optional.empty() : job.tryAcquire(scheduledTime, nextTime);
        if (run.isPresent()) {
            try (Lease lease = run.get()) {
                System.out.println("report of " + scheduledTime + " with token " + lease.token());
                Thread.sleep(1_000); // the work
                System.out.println("done, and the lease is " + lease.state());
            }
        }
    }

    synchronized void awaitRun(@Observes ShutdownEvent shutdown) {
        isStopping = true;
    }
}
