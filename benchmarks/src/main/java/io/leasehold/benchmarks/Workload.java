package io.leasehold.benchmarks;

/** The workloads of the comparison with which the page opens, in its order. */
enum Workload {
    SAME_KEY("the same key"),
    NEW_KEY("a new key"),
    OTHER_CLIENTS_KEY("two clients in turn"),
    UNSEEN_KEY("an unseen key"),
    NEW_KEY_32_THREADS("a new key, 32 threads"),
    REFUSED("a refused tryAcquire"),
    WAITERS("200 waiters"),
    WEB_SERVICE("a web service"),
    BUSY_KEY("a busy key");

    final String title;

    Workload(String title) {
        this.title = title;
    }
}
