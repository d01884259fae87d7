package io.leasehold.examples.wallet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.examples.springboot.Instance;
import io.leasehold.examples.wallet.Audit.FeeRun;
import io.leasehold.examples.wallet.Audit.Period;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Runs three instances of the wallet under load, and plays faults on them. Each fault returns when all of the wallet works again. */
final class WalletDrill implements AutoCloseable {

    /** For anything that must happen in the end. */
    static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final Duration FEE_PERIOD = Duration.ofSeconds(2);
    private static final Pattern FEE_RUN = Pattern.compile("^(\\S+) .* the fees are charged up to (\\S+)$");
    private static final int ACCOUNTS = 8;
    private static final int BURST = 600;

    private final long seed = Long.getLong("leasehold.seed", System.nanoTime());
    private final PartnerServer partner = new PartnerServer();
    private final JdbcClient database;
    private final Fleet fleet;
    private final Customers customers;
    private final Map<Long, Period> openings = new LinkedHashMap<>();
    private final List<Period> withoutLimit = new ArrayList<>();
    private Optional<Load> load = Optional.empty();

    /** The settings are those of each instance beside the example's own, and name the store. */
    WalletDrill(RunningServer data, IntFunction<List<String>> settings) throws IOException {
        database = JdbcClient.create(new DriverManagerDataSource(data.uri()));
        List<String> common = List.of(
                "--spring.datasource.url=" + data.uri(),
                "--wallet.partner-url=" + partner.url(),
                "--wallet.fee-cron=*/" + FEE_PERIOD.toSeconds() + " * * * * *",
                "--wallet.fee-period=" + FEE_PERIOD);
        fleet = new Fleet(number ->
                Stream.concat(common.stream(), settings.apply(number).stream()).toList());
        customers = new Customers(fleet);
    }

    void start() throws Exception {
        log("starts with the seed " + seed);
        database.sql(new ClassPathResource("schema.sql").getContentAsString(StandardCharsets.UTF_8))
                .update();
        database.sql("ALTER TABLE entry ADD booked timestamptz DEFAULT clock_timestamp()")
                .update();
        fleet.start(Fleet.numbers().toArray());
        for (int i = 0; i < ACCOUNTS; i++) {
            Instant before = Instant.now();
            long account = customers.openAccount();
            openings.put(account, new Period(before, Instant.now()));
            customers.book(Booking.deposit("opening-" + account, account, 1_000_000));
        }
        load = Optional.of(new Load(customers, accounts(), seed));
        awaitWork("the start");
    }

    void deployEachInstance() throws Exception {
        for (int number = 0; number < Fleet.SIZE; number++) {
            fleet.get(number).stop();
            fleet.start(number);
        }
        awaitWork("the deployment");
    }

    /** Kills the instance that charges the fees, in the middle of an account, and returns its number. */
    int killTheFeeJob() throws Exception {
        for (int number = 0; number < Fleet.SIZE; number++) {
            fleet.order(number, "halt fee/");
        }
        int victim = await("a fee run")
                .atMost(PATIENCE)
                .until(
                        () -> Fleet.numbers()
                                .filter(number -> fleet.get(number).count(DrilledWallet.HALTS + "fee/") > 0)
                                .findFirst(),
                        found -> found.isPresent())
                .orElseThrow();
        fleet.get(victim).close();
        for (int number = 0; number < Fleet.SIZE; number++) {
            if (number != victim) {
                fleet.order(number, "go on");
            }
        }
        awaitWork("the kill");
        return victim;
    }

    static int leaderIn(RunningServer store) throws InterruptedException {
        try (LeaseClient operator = LeaseClient.open(store.uri())) {
            LeaseRecord leadership = await("a leader")
                    .atMost(PATIENCE)
                    .until(() -> operator.inspect("outbox").filter(LeaseRecord::namesLease), Optional::isPresent)
                    .orElseThrow();
            return Fleet.numberOf(leadership.holder().orElseThrow().toString());
        }
    }

    /**
     * Pauses an instance while a deposit and a transfer are between their reads and their commits. It continues when the other instances have
     * booked the same two requests, and have taken over its other work. Returns its late answers to the two.
     */
    List<Integer> pause(int victim) throws Exception {
        List<Long> accounts = accounts();
        List<Booking> bookings = List.of(
                Booking.deposit("late-deposit", accounts.get(0), 7),
                Booking.transfer("late-transfer", accounts.get(1), accounts.get(2), 11));
        fleet.order(victim, "halt late-");
        List<CompletableFuture<Integer>> answers = bookings.stream()
                .map(booking -> sendUntilItHalts(victim, booking))
                .toList();

        Instant begin = Instant.now();
        fleet.get(victim).signal("STOP");
        for (Booking booking : bookings) {
            customers.book(booking);
        }
        awaitWork("the pause's begin");
        fleet.get(victim).signal("CONT");
        fleet.order(victim, "go on");
        withoutLimit.add(new Period(begin, Instant.now()));

        List<Integer> statuses = new ArrayList<>();
        for (CompletableFuture<Integer> answer : answers) {
            statuses.add(answer.get(PATIENCE.toSeconds(), TimeUnit.SECONDS));
        }
        awaitWork("the pause's end");
        return statuses;
    }

    /** The account may be busy. */
    private CompletableFuture<Integer> sendUntilItHalts(int number, Booking booking) {
        Instance instance = fleet.get(number);
        Callable<Boolean> halts = () -> instance.count(DrilledWallet.HALTS + booking.key()) > 0;
        while (true) {
            CompletableFuture<Integer> answer = customers.send(number, booking);
            await(booking.key()).atMost(PATIENCE).until(() -> answer.isDone() || halts.call());
            if (!answer.isDone()) {
                return answer;
            }
            assertThat(answer.join()).isIn(409, 503);
        }
    }

    /** Kills the store's server, and starts it again. One that forgets its keys also forgets the partner's permits. */
    void restart(RunningServer store, boolean forgetsKeys) throws Exception {
        Instant begin = Instant.now();
        store.process().killAndRestart();
        awaitWork("the store's restart");
        if (forgetsKeys) {
            withoutLimit.add(new Period(begin, Instant.now()));
        }
    }

    /** Sends many bookings and messages at once, and then repeats the bookings that were refused. */
    void burst() throws Exception {
        Random random = new Random(seed);
        List<Booking> bookings = new ArrayList<>();
        List<CompletableFuture<Integer>> answers = new ArrayList<>();
        for (int i = 0; i < BURST; i++) {
            if (i % 10 == 0) {
                answers.add(customers.sendMessage(accounts().getFirst(), "burst-" + i));
            } else {
                bookings.add(Load.anyBooking("burst-" + i, accounts(), random));
                answers.add(customers.send(i % Fleet.SIZE, bookings.getLast()));
            }
        }
        await("the burst's answers")
                .atMost(PATIENCE)
                .until(() -> answers.stream().allMatch(Future::isDone));
        bookings.removeAll(customers.acknowledged());
        for (Booking refused : bookings) {
            customers.book(refused);
        }
        awaitWork("the burst");
    }

    /** Makes that many requests, half of them transfers, each pair on new accounts that owe no fees. */
    void bookOnNewAccounts(int requests) throws Exception {
        List<Long> ids = database.sql("""
                INSERT INTO account (owner, balance, next_fee)
                SELECT 'Bob', 0, now() + interval '1 year' FROM generate_series(1, ?) RETURNING id
                """)
                .param(requests)
                .query((row, _) -> row.getLong("id"))
                .list();
        List<Future<?>> pairs = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(6)) {
            for (int i = 0; i < requests; i += 2) {
                long from = ids.get(i);
                long to = ids.get(i + 1);
                pairs.add(threads.submit(() -> {
                    customers.book(Booking.deposit("to-" + from, from, 100));
                    customers.book(Booking.transfer("from-" + from, from, to, 30));
                    return null;
                }));
            }
        }
        for (Future<?> pair : pairs) {
            pair.get();
        }
        awaitWork(requests + " requests on new accounts");
    }

    /** Waits for a booking, a message, a relayed entry and a whole fee run that all begin from now on. */
    private void awaitWork(String after) throws InterruptedException {
        Instant now = Instant.now();
        customers.book(Booking.deposit("after-" + now, accounts().getLast(), 1));
        long entry = database.sql("SELECT min(id) FROM entry WHERE request = ?")
                .param("after-" + now + " deposit 1")
                .query(Long.class)
                .single();
        await("the relay after " + after)
                .atMost(PATIENCE)
                .until(() -> partner.entries().contains(entry));
        await("a message after " + after)
                .atMost(PATIENCE)
                .until(() -> customers.messages().stream()
                        .anyMatch(message ->
                                message.sent().isAfter(now) && message.status().getNow(0) == 200));
        await("a fee run after " + after)
                .atMost(PATIENCE)
                .until(() ->
                        feeRuns().stream().anyMatch(run -> run.chargedUpTo().isAfter(now)));
        log("works after " + after + "; answers so far: " + new TreeMap<>(customers.statuses()));
    }

    private List<FeeRun> feeRuns() {
        return fleet.lines()
                .flatMap(line -> FEE_RUN.matcher(line).results())
                .map(found -> new FeeRun(
                        Instant.parse(found.group(2)),
                        OffsetDateTime.parse(found.group(1)).toInstant().plusMillis(1))) // the log cuts its time off
                .toList();
    }

    /** Returns when each request has its answer. The fee job and the relay go on. */
    void endLoad() throws Exception {
        load.orElseThrow().finish();
        await("all answers").atMost(PATIENCE).until(customers::haveAllAnswers);
    }

    /** Ends the load and the instances, and audits the ledger. */
    Audit finish() throws Exception {
        endLoad();
        // fees never end, so only the entries up to now must be relayed
        List<Long> committed = database.sql("SELECT id FROM entry")
                .query((row, _) -> row.getLong("id"))
                .list();
        await("the outbox")
                .atMost(PATIENCE)
                .until(() -> database.sql("SELECT entry FROM outbox").query(Long.class).list().stream()
                        .noneMatch(committed::contains));
        fleet.close();

        Audit audit = new Audit(database);
        audit.checkBookings(customers.acknowledged());
        audit.checkBalances();
        List<FeeRun> runs = feeRuns();
        openings.forEach((account, opening) -> audit.checkFees(account, opening, FEE_PERIOD, runs));
        audit.checkRelayed(committed, partner.entries());
        audit.checkMessages(customers.messages(), partner.messages(), withoutLimit);
        log("has %d entries, %d bookings, %d fee runs and %d messages; answers: %s; faults: %s"
                .formatted(
                        audit.entries(),
                        customers.acknowledged().size(),
                        runs.size(),
                        partner.messages().size(),
                        new TreeMap<>(customers.statuses()),
                        audit.faults().keySet()));
        return audit;
    }

    Fleet fleet() {
        return fleet;
    }

    Map<Integer, Integer> statuses() {
        return customers.statuses();
    }

    private List<Long> accounts() {
        return List.copyOf(openings.keySet());
    }

    static void log(String text) {
        IO.println(Instant.now() + " the drill " + text);
    }

    @Override
    public void close() {
        load.ifPresent(Load::close);
        customers.close();
        fleet.close();
        partner.close();
    }
}
