package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseLostException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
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

    @Test
    void aReaderThatLosesItsLeaseReturnsNoMixedPrices() throws Exception {
        importDuringARead(PageCode.of("permits-and-read-write-locks", "ReadWriteLeases.of"));
    }

    @Test
    void aReaderThatDoesNotCheckItsLeaseIsNoticed() {
        PageCode code = PageCode.of("permits-and-read-write-locks", "ReadWriteLeases.of")
                .replacing("read.requireHeld.*", "");
        assertThatThrownBy(() -> importDuringARead(code))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("the price lists that callers got");
    }

    /** Holds a reader up between two rows, until it has lost its lease and the other instance has replaced both. */
    private void importDuringARead(PageCode prices) throws Exception {
        PageCode code = prices.with("""
                static volatile String row = "old";
                public void serve(long order) throws Exception { importPrices(Duration.ofMinutes(5)); work.finish(order); }
                public Object read() throws Exception { return priceList(Duration.ofMinutes(5)); }
                List<String> readPrices() { String first = row; work.begin(); return List.of(first, row); }
                void replacePrices(Fence fence) { row = "new"; }
                """);
        List<Object> answers = new CopyOnWriteArrayList<>();
        try (Drill drill = new Drill(code, directory)) {
            DrillInstance reader = drill.instances().get(0);
            drill.holdUp(() -> {
                try {
                    answers.add(reader.read());
                } catch (LeaseLostException e) {
                    answers.add(reader.read()); // the caller asks again
                }
            });
            drill.beginOutage();
            drill.endOutage(1);
            drill.inBackground(() -> drill.instances().get(1).serve(1));
            drill.passUntil("the prices are replaced", () -> drill.work().done().contains(1L));
            drill.letGo();
        }
        assertThat(answers).as("the price lists that callers got").containsExactly(List.of("new", "new"));
    }
}
