package io.leasehold.benchmarks;

import java.time.Duration;

/** Limits the phases of a suite's warm-up, so that all suites together take an hour. A slow store would need many minutes for its count. */
record WarmUpLimits(Duration freeKeys, Duration waiters, Duration webService, Duration manyCallers) {

    static WarmUpLimits of(String suite) {
        return switch (Suites.storeOf(suite)) {
            case "postgresql" -> ofSeconds(130, 25, 30, 45);
            case "mariadb" -> ofSeconds(150, 20, 30, 30);
            case "zookeeper" -> ofSeconds(90, 15, 30, 30);
            case "etcd" -> ofSeconds(90, 15, 20, 30);
            case "redis" -> ofSeconds(60, 15, 20, 25);
            case "mongodb" -> ofSeconds(60, 10, 15, 25);
            case "file" -> ofSeconds(35, 10, 15, 25);
            case "s3", "local" -> ofSeconds(20, 8, 15, 25);
            default -> ofSeconds(45, 12, 15, 25);
        };
    }

    private static WarmUpLimits ofSeconds(int freeKeys, int waiters, int webService, int manyCallers) {
        return new WarmUpLimits(
                Duration.ofSeconds(freeKeys),
                Duration.ofSeconds(waiters),
                Duration.ofSeconds(webService),
                Duration.ofSeconds(manyCallers));
    }
}
