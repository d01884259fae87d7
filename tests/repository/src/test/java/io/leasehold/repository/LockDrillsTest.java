package io.leasehold.repository;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drills the how-tos in which a request takes a lock. */
class LockDrillsTest {

    @TempDir
    Path directory;

    @Test
    void aLeaseForEachOrder() throws Exception {
        PageCode code = PageCode.of("lock-an-entity", "leases.acquire(").with("""
                public void serve(long order) throws Exception { ship(order); }
                void loadAndShip(long order, Fence fence) { work.perform(order); }
                """);
        new Drill(code, directory).runOrders();
    }

    @Test
    void transfersInOppositeDirections() throws Exception {
        PageCode code = PageCode.of("lock-an-entity", "LeaseSet").with("""
                public void serve(long order) throws Exception {
                    int from = name.hashCode() & 1;
                    transfer("account/" + from, "account/" + (1 - from), Duration.ofSeconds(5));
                    work.finish(order);
                }
                void moveMoney(Fence from, Fence to) { work.begin(); }
                """);
        new Drill(code, directory).runOrders();
    }

    @Test
    void aLeasedService() throws Exception {
        PageCode code = PageCode.of("lock-an-entity", "class Shipping")
                .replacing("System.out.*", "work.perform(orderId);")
                .with("""
                public void start() { startSpring(); }
                public void serve(long order) { bean(Shipping.class).ship(order); }
                """);
        new Drill(code, directory).runOrders();
    }

    @Test
    void aReactiveMethod() throws Exception {
        PageCode code =
                PageCode.of("webflux-and-coroutines", "Mono<Void> deposit(").with("""
                import reactor.core.publisher.Mono;
                import reactor.core.scheduler.Schedulers;
                @Service
                class Accounts {
                    SHOWN
                    Mono<Integer> balance(int id) { return Mono.fromCallable(() -> { work.begin(); return 0; }).subscribeOn(Schedulers.boundedElastic()); }
                    Mono<Void> save(int id, int balance) { return Mono.fromRunnable(() -> work.finish(balance)); }
                }
                public void start() { startSpring(); }
                public void serve(long order) { bean(Accounts.class).deposit(7, (int) order).block(); }
                """);
        new Drill(code, directory).runOrders();
    }

    @Test
    void locksInPlaceOfRedisson() throws Exception {
        PageCode code = PageCode.of("migrate-from-other-locks", "LeaseLocks").with("""
                public void serve(long order) { shipOrder(order); }
                void loadAndShip(long order, Fence fence) { work.perform(order); }
                """);
        new Drill(code, directory).runOrders();
    }

    @Test
    void theRegistryForSpringIntegration() throws Exception {
        PageCode code = new PageCode(PageCode.inline("migrate-from-other-locks", "new LeaseLockRegistry")).with("""
                final LeaseLockRegistry registry = SHOWN;
                public void serve(long order) throws Exception { registry.executeLocked(order, () -> { work.perform(order); }); }
                """);
        new Drill(code, directory).withSharedKeys(256).runOrders();
    }

    @Test
    void permits() throws Exception {
        PageCode code =
                PageCode.of("permits-and-read-write-locks", "Permits.of").with("""
                public void serve(long order) throws Exception { export(Duration.ofSeconds(5)); work.finish(order); }
                void exportTo(String target) { work.begin(); }
                """);
        new Drill(code, directory).withHolders(3).runOrders();
    }

    @Test
    void readersAndWriters() throws Exception {
        PageCode code = PageCode.of("permits-and-read-write-locks", "ReadWriteLeases.of")
                .with("""
                public void serve(long order) throws Exception {
                    boolean writerComesFirst = order % 2 == 0;
                    if (writerComesFirst == work.isHeldUp()) {
                        priceList(Duration.ofSeconds(5));
                    } else {
                        importPrices(Duration.ofSeconds(5));
                    }
                    work.finish(order);
                }
                List<String> readPrices() { work.begin(); return List.of(); }
                void replacePrices(Fence fence) { work.begin(); }
                """);
        new Drill(code, directory).runOrders();
    }
}
