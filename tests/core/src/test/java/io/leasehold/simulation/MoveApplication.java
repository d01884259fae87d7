package io.leasehold.simulation;

import static io.leasehold.simulation.MoveWorld.spec;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseSpec;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** An instance that uses locks, an election's key and recipes, with one store or two. */
final class MoveApplication {

    static final List<String> RESOURCES = List.of("orders", "latest", "short-lived", "leader", "permits", "data");

    private static final Duration WAIT = Duration.ofSeconds(15);

    final MoveProcess process;
    final List<World> stores;
    private final MoveWorld moves;
    private final boolean mayBeRefused;
    private Optional<LeaseClient> client = Optional.empty();
    private boolean stops;

    /** An instance with the right stores must never be refused. */
    MoveApplication(MoveWorld moves, ClientCode code, List<World> stores, boolean mayBeRefused) {
        this.moves = moves;
        this.process = moves.process(code);
        this.stores = stores;
        this.mayBeRefused = mayBeRefused;
        process.start(() -> {
            while (client.isEmpty() && !stops) {
                attempt(() -> client = Optional.of(
                        stores.size() == 1 ? process.open(stores.get(0)) : process.open(stores.get(0), stores.get(1))));
                process.pass(1);
            }
            client.filter(open -> !stops).ifPresent(this::work);
        });
    }

    private void work(LeaseClient leases) {
        LeaseSpec latest = spec("latest").latestTerm();
        LeaseSpec limited = spec("orders").atMostFor(Duration.ofSeconds(2));
        ReadWriteLeases data = ReadWriteLeases.of(leases, spec("data"));
        repeat("orders", false, 0.5, wait -> leases.acquire(limited, moves.chance.of(0.3) ? Duration.ZERO : wait));
        repeat("latest", false, 1, wait -> leases.acquire(latest, wait));
        repeat(
                "short-lived",
                true,
                0.5,
                wait -> leases.acquire(
                        spec("order/" + moves.chance.among(1, 2, 3)).shortLived(), wait));
        repeat("leader", false, 15, wait -> leases.acquire(spec("leader"), Duration.ofHours(1)));
        repeat("permits", true, 1, Permits.of(leases, spec("permits"), 2)::acquire);
        repeat("data", false, 0.3, data::acquireWrite);
        repeat("data", true, 2, data::acquireRead);
        repeat("data", true, 2, data::acquireRead);
    }

    private void repeat(String resource, boolean isShared, double work, RecipeCode.Acquire acquire) {
        process.start(() -> {
            while (!stops) {
                attempt(() -> {
                    try (Lease lease = acquire.acquire(WAIT)) {
                        moves.granted(process, lease, resource, isShared);
                        process.pass(moves.chance.about(work));
                    }
                });
                process.pass(moves.chance.between(0.1, 8));
            }
        });
    }

    private void attempt(MoveProcess.Task task) throws Exception {
        try {
            task.run();
        } catch (UnsafeBackendException | LeaseFencedException e) {
            moves.first.count("refusals of instances");
            if (!mayBeRefused && !stops) {
                throw e;
            }
        } catch (LeaseException e) {
            moves.first.count("calls without a lease");
        } catch (IllegalStateException e) {
            if (!stops) {
                throw e;
            }
        }
    }

    /** Shuts down cleanly if that takes less than a second. */
    void stop() {
        stops = true;
        process.start(() -> client.ifPresent(LeaseClient::close));
        moves.time.pass(1);
        process.crash();
    }
}
