package io.leasehold.benchmarks;

import io.leasehold.benchmarks.Figure.Role;
import java.util.List;
import java.util.stream.Stream;

/**
 * Chooses the set-ups for each kind of workload. A further set-up runs only where it can differ from the library's other one.
 *
 * @param contenders Leasehold with its defaults, and then the others
 */
record Lineup(List<Contender> contenders) {

    /** Nobody waits. */
    List<Contender> freeKeys() {
        // the set-ups of Amazon's client differ only in how they wait
        return with(onDataSource(), withDriverSetting()).stream()
                .filter(contender -> contender.role() != Role.USUAL || !uri().startsWith("dynamodb:"))
                .toList();
    }

    /** Each client has one thread, so there are no local turns. */
    List<Contender> waitingClients() {
        return WaiterBenchmarks.waiting(with(List.of(), withDriverSetting()));
    }

    /** Several threads of a client wait for one key. */
    List<Contender> waitingThreads() {
        return WaiterBenchmarks.waiting(with(List.of(), forSpeed()));
    }

    /** Threads share keys, and a client needs many connections. */
    List<Contender> webService() {
        return WaiterBenchmarks.waiting(with(onDataSource(), forSpeed()));
    }

    /** One set-up of each library, because all of them load the same classes. */
    List<Contender> coldStart() {
        return contenders.stream()
                .filter(contender -> contender.role() != Role.USUAL)
                .toList();
    }

    private List<Contender> onDataSource() {
        return uri().startsWith("jdbc:") ? List.of(Contender.leaseholdOnDataSource(uri())) : List.of();
    }

    private List<Contender> withDriverSetting() {
        return Contender.hasDriverSetting(uri()) ? forSpeed() : List.of();
    }

    private List<Contender> forSpeed() {
        boolean hasWaitingRival = WaiterBenchmarks.waiting(contenders).size() > 1;
        return hasWaitingRival ? List.of(Contender.leaseholdForSpeed(uri())) : List.of();
    }

    private List<Contender> with(List<Contender> onDataSource, List<Contender> forSpeed) {
        return Stream.of(contenders, onDataSource, forSpeed)
                .flatMap(List::stream)
                .toList();
    }

    private String uri() {
        return contenders.get(0).uri();
    }
}
