package io.leasehold.examples.springboot;

import io.leasehold.spring.Leased;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Begins every five seconds, on one of the instances. */
@Component
class ReportJob {

    private static final Logger LOG = LoggerFactory.getLogger(ReportJob.class);

    @Scheduled(cron = "*/5 * * * * *")
    @Leased("report")
    void run() throws InterruptedException {
        LOG.info("the report begins");
        Thread.sleep(3_000); // the work
        LOG.info("the report is done");
    }
}
