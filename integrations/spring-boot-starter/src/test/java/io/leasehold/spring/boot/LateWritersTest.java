package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.servers.InnoDbLauncher;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A depositor is paused and loses its lease, while its successor deposits too. Each shape of call meets each propagation and each point of pause. */
@Tag("servers")
@ParameterizedClass
@ValueSource(strings = {"postgres", "mariadb"})
class LateWritersTest {

    private static final AtomicInteger ACCOUNTS = new AtomicInteger();

    private static RunningServer server;
    private static Bank one;
    private static Bank two;

    @Parameter
    String program;

    @BeforeParameterizedClassInvocation
    static void start(String program, @TempDir Path directory) {
        server = (program.equals("postgres") ? new PostgresLauncher(directory) : new InnoDbLauncher(directory, program))
                .start();
        one = new Bank(server.uri(), true);
        two = new Bank(server.uri(), true);
        one.sql().execute("CREATE TABLE account (id INT PRIMARY KEY, balance INT)");
        one.sql().execute("CREATE TABLE booking (account INT, who VARCHAR(9))");
    }

    @AfterParameterizedClassInvocation
    static void stop() {
        one.close();
        two.close();
        server.close();
    }

    /** How the work comes to run under the lease. */
    enum Shape {
        DIRECT,
        UNDER_A_SECOND_KEY,
        IN_THE_CALLERS_TRANSACTION,
        IN_AN_OUTER_TRANSACTION,
        AFTER_A_COMMIT,
        ON_A_WORKER;

        void run(Bank bank, String key, Runnable work) {
            switch (this) {
                case DIRECT -> bank.under(key, work);
                case UNDER_A_SECOND_KEY -> bank.under(key, () -> bank.under(key + "/inner", work));
                case IN_THE_CALLERS_TRANSACTION -> bank.in(Propagation.REQUIRED, () -> bank.under(key, work));
                case IN_AN_OUTER_TRANSACTION -> bank.under(key, () -> bank.in(Propagation.REQUIRED, work));
                case AFTER_A_COMMIT ->
                    bank.under(
                            key,
                            () -> bank.in(
                                    Propagation.REQUIRED,
                                    () -> afterCommit(() -> bank.in(Propagation.REQUIRES_NEW, work))));
                case ON_A_WORKER -> bank.under(key, () -> bank.onWorker(work).join());
            }
        }

        private static void afterCommit(Runnable work) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    work.run();
                }
            });
        }
    }

    enum Pause {
        NEVER,
        BEFORE_THE_READ,
        AFTER_THE_READ,
        AFTER_THE_FIRST_WRITE
    }

    private record Case(Shape shape, Propagation propagation, Pause pause, boolean usesJpa) {}

    /** What is wrong after a case. */
    private enum Damage {
        LOST_UPDATE,
        LATE_ROW
    }

    private static List<Case> cases() {
        List<Case> cases = new ArrayList<>();
        for (Shape shape : Shape.values()) {
            for (Pause pause : Pause.values()) {
                Stream.of(
                                Propagation.REQUIRED,
                                Propagation.REQUIRES_NEW,
                                Propagation.SUPPORTS,
                                Propagation.NOT_SUPPORTED)
                        .forEach(propagation -> cases.add(new Case(shape, propagation, pause, false)));
                Stream.of(Propagation.REQUIRED, Propagation.REQUIRES_NEW)
                        .forEach(propagation -> cases.add(new Case(shape, propagation, pause, true)));
            }
        }
        return cases;
    }

    private static int openAccount() {
        int account = ACCOUNTS.incrementAndGet();
        one.sql().update("INSERT INTO account VALUES (?, 0)", account);
        return account;
    }

    private static int bookings(int account, String who) {
        return one.sql()
                .queryForObject(
                        "SELECT COUNT(*) FROM booking WHERE account = ? AND who = ?", Integer.class, account, who);
    }

    private static void deposit(Bank bank, int account, boolean usesJpa, Consumer<Pause> at) {
        at.accept(Pause.BEFORE_THE_READ);
        Bank.Account entity = usesJpa ? bank.entities().find(Bank.Account.class, account) : null;
        int balance = usesJpa ? entity.balance : bank.balance(account);
        at.accept(Pause.AFTER_THE_READ);
        bank.sql().update("INSERT INTO booking VALUES (?, 'first')", account);
        at.accept(Pause.AFTER_THE_FIRST_WRITE);
        if (usesJpa) {
            entity.balance = balance + 1; // written at the commit, perhaps after the method has returned
        } else {
            bank.sql().update("UPDATE account SET balance = ? WHERE id = ?", balance + 1, account);
        }
    }

    /** Takes the lease away, and returns when the successor has deposited. */
    private static void replaceHolder(Bank successor, int account) {
        String key = "account/" + account;
        try {
            successor
                    .bean(LeaseClient.class)
                    .admin()
                    .revoke(key, new RevokeOrder("ann", "test", Urgency.NOW), Duration.ofSeconds(30));
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        CompletableFuture.runAsync(
                        () -> successor.under(
                                key, () -> successor.in(Propagation.REQUIRED, () -> deposit(successor, account))),
                        task -> new Thread(task).start())
                .orTimeout(1, TimeUnit.MINUTES)
                .join();
    }

    private static void deposit(Bank bank, int account) {
        bank.sql().update("UPDATE account SET balance = ? WHERE id = ?", bank.balance(account) + 1, account);
    }

    private static Set<Damage> play(Case played, Bank first, Bank successor) {
        int account = openAccount();
        AtomicInteger bookedInTime = new AtomicInteger(1);
        Consumer<Pause> at = pause -> {
            if (pause == played.pause) {
                replaceHolder(successor, account);
                bookedInTime.set(CompletableFuture.supplyAsync(
                                () -> bookings(account, "first"), task -> new Thread(task).start())
                        .join());
            }
        };
        int deposits = played.pause == Pause.NEVER ? 0 : 1;
        try {
            played.shape.run(
                    first,
                    "account/" + account,
                    () -> first.in(played.propagation, () -> deposit(first, account, played.usesJpa, at)));
            deposits++;
        } catch (RuntimeException e) {
            assertThat(played.pause).as("%s: %s", played, e).isNotEqualTo(Pause.NEVER);
            assertThat(NestedExceptionUtils.getMostSpecificCause(e))
                    .as("%s", played)
                    .isInstanceOf(StaleTokenException.class);
        }
        Set<Damage> damage = EnumSet.noneOf(Damage.class);
        if (one.balance(account) != deposits) {
            damage.add(Damage.LOST_UPDATE);
        }
        if (bookings(account, "first") != bookedInTime.get()) {
            damage.add(Damage.LATE_ROW);
        }
        return damage;
    }

    @Test
    void noUpdateIsLostAndNoRowIsLate() {
        assertThat(cases())
                .allSatisfy(played ->
                        assertThat(play(played, one, two)).as("%s", played).isEmpty());
    }

    /** The control. */
    @Test
    void withoutFencingEachShapeShowsBoth() {
        try (Bank first = new Bank(server.uri(), false);
                Bank successor = new Bank(server.uri(), false)) {
            assertThat(cases())
                    .filteredOn(played -> played.pause == Pause.AFTER_THE_READ && !played.usesJpa)
                    .allSatisfy(played -> assertThat(play(played, first, successor))
                            .as("%s", played)
                            .containsExactlyInAnyOrder(Damage.values()));
        }
    }

    @Test
    void depositsInTheirCallersTransactionsAddUp() {
        int account = openAccount();
        Stream.of(one, two, one, two)
                .map(bank -> bank.onWorker(() -> IntStream.range(0, 10)
                        .forEach(i -> bank.in(Propagation.REQUIRED, () -> {
                            bank.sql().update("INSERT INTO booking VALUES (?, 'caller')", account);
                            bank.under("account/" + account, () -> deposit(bank, account));
                        }))))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(one.balance(account)).isEqualTo(40);
    }

    @Test
    void aSnapshotFromBeforeTheLeaseIsRefused() {
        int account = openAccount();
        assertThatThrownBy(() -> one.in(Propagation.REQUIRED, () -> {
                    if (program.equals("postgres")) {
                        one.sql().execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
                    }
                    assertThat(one.balance(account)).isZero();
                    two.onWorker(() -> two.under("account/" + account, () -> deposit(two, account)))
                            .join();
                    one.under("account/" + account, () -> deposit(one, account));
                }))
                .hasMessageContaining("snapshot from before it got the lease");
        assertThat(one.balance(account)).isOne();
    }

    @Test
    void aWriterThatIsPausedAfterItsCheckDoesNotStopItsSuccessor() {
        int account = openAccount();
        assertThatThrownBy(() -> one.under(
                        "account/" + account,
                        () -> one.in(Propagation.REQUIRED, () -> {
                            deposit(one, account);
                            Bank.BEFORE_COMMIT.set(() -> replaceHolder(two, account));
                        })))
                .isInstanceOf(RuntimeException.class);
        assertThat(one.balance(account)).isOne();
    }

    /** Another writer may lock the gate for its whole transaction. */
    @Test
    void aWaitForTheGateHasALimit() throws Exception {
        int account = openAccount();
        try (Connection old = DriverManager.getConnection(server.uri())) {
            old.setAutoCommit(false);
            try (Lease lease = two.bean(LeaseClient.class).acquire("account/" + account)) {
                JdbcFencingGate.on(old).enter(lease.fence());
            }
            assertThatThrownBy(() -> one.under("account/" + account, () -> deposit(one, account)))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("timed out");
        }
    }

    @Test
    void workersOfOneLeaseWriteAtTheSameTime() {
        int account = openAccount();
        Phaser together = new Phaser(4);
        one.under(
                "account/" + account,
                () -> one.in(Propagation.REQUIRED, () -> {
                    deposit(one, account);
                    Stream.generate(() -> one.onWorker(() -> one.in(Propagation.REQUIRED, () -> {
                                one.sql().update("INSERT INTO booking VALUES (?, 'worker')", account);
                                together.arriveAndAwaitAdvance(); // connecting takes time, and after the check the
                                // server grants little
                                Bank.BEFORE_COMMIT.set(together::arriveAndAwaitAdvance);
                            })))
                            .limit(4)
                            .toList()
                            .forEach(worker ->
                                    worker.orTimeout(1, TimeUnit.MINUTES).join());
                }));
        assertThat(bookings(account, "worker")).isEqualTo(4);
    }

    @Test
    void aLateHolderStillReadsButDefinesNothing() {
        int account = openAccount();
        one.under("account/" + account, () -> {
            one.sql().execute(program.equals("postgres") ? "VACUUM booking" : "ANALYZE TABLE booking");
            replaceHolder(two, account);
            assertThat(one.balance(account)).isOne();
            assertThatThrownBy(() -> one.sql().execute("TRUNCATE TABLE booking"))
                    .isInstanceOf(StaleTokenException.class);
        });
    }
}
