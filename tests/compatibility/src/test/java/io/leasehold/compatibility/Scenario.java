package io.leasehold.compatibility;

import io.leasehold.Capability;
import io.leasehold.Fence;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.history.FlightRecorder;
import io.leasehold.internal.GracePeriods;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;

/**
 * Writes records of every kind. It runs in a process of its own, with the classes of a release. Arguments: {@code restart}, {@code clean}, {@code crash}, {@code manifest} or {@code moves}, the URI, and
 * the directory for gates, history and fences.
 */
final class Scenario {

    static final Duration TIMEOUT = Duration.ofMinutes(1);
    static final Duration TTL = Duration.ofSeconds(3);
    static final long LOWEST_TERM = 2;

    /** Keys whose last but one lease was revoked. The successor has released the first, and holds the second. */
    static final List<String> AFTER_REVOCATION = List.of("revoked, then released", "revoked, then held");

    /** The key of an {@code exec} with {@link #LIMIT}. */
    static final String LIMITED = "limited";

    static final Duration LIMIT = Duration.ofMinutes(90);

    /** The file by which the part {@code restart} asks for the restart. */
    static final String CONNECTED = "connected";

    /** A lease that nobody refers to is released. */
    private static final List<Object> KEPT = new ArrayList<>();

    private Scenario() {}

    public static void main(String[] args) {
        try {
            switch (args[0]) {
                case "restart" -> witnessRestart(args[1], Path.of(args[2], CONNECTED));
                case "clean" -> clean(args[1], Path.of(args[2]));
                case "crash" -> crash(args[1]);
                case "manifest" -> ManifestScenario.write(args[1], Path.of(args[2]));
                case "moves" -> {
                    for (MoveScenario.State state : MoveScenario.State.values()) {
                        KEPT.add(new MoveScenario(Path.of(args[2], MoveScenario.DIRECTORY), state).play());
                    }
                }
                default -> throw new IllegalArgumentException("there is no part " + args[0]);
            }
        } catch (Exception | AssertionError e) {
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    /** The note of an epoch. Only a client that has known the server before its restart writes one. */
    private static void witnessRestart(String uri, Path connected) throws Exception {
        try (LeaseClient witness = LeaseClient.open(uri)) {
            if (isInGracePeriod(witness)) {
                throw new IllegalStateException("a new server has a grace period");
            }
            Files.createFile(connected);
            Awaitility.await()
                    .atMost(TIMEOUT)
                    .ignoreException(LeaseUnavailableException.class)
                    .until(() -> isInGracePeriod(witness));
        }
    }

    private static boolean isInGracePeriod(LeaseClient client) throws InterruptedException {
        return GracePeriods.of(client, TIMEOUT).left().isPositive();
    }

    /** A lowest term, a forgotten key, free keys, a raised term and a reservation; gates and a history. */
    private static void clean(String uri, Path saved) throws Exception {
        try (FlightRecorder history = FlightRecorder.inDirectory(saved.resolve("history"));
                LeaseClient client = LeaseClient.builder()
                        .uri(uri)
                        .holder(HolderId.of("writer"))
                        .listener(history)
                        .open()) {
            client.admin().raiseLowestTerm(LOWEST_TERM, TIMEOUT, unreadable -> {
                throw unreadable;
            });
            List<Fence> fences = new ArrayList<>(useTwice(client, "forgotten"));
            forgetAll(client);
            for (String key : List.of("orders", "b\u00fccher/\u6ce8\u6587 {a}%2F:\"x\"", "k".repeat(512))) {
                fences.addAll(useTwice(client, key));
            }
            Files.write(
                    saved.resolve("fences.txt"),
                    fences.stream().map(Fence::text).toList());
            new GateScenario(client, fences).write(uri, saved);
            client.acquire(spec("term").term(5), TIMEOUT).close();
            client.admin().publishTerm("term", 7, TIMEOUT);
            client.admin().publishTerm("never granted", 3, TIMEOUT);
            client.acquire(spec("reserved"), TIMEOUT).handOver(HolderId.of("successor"));
        }
    }

    private static List<Fence> useTwice(LeaseClient client, String key) throws InterruptedException {
        List<Fence> fences = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            try (Lease lease = client.acquire(spec(key), TIMEOUT)) {
                fences.add(lease.fence());
            }
        }
        return fences;
    }

    private static void forgetAll(LeaseClient client) throws InterruptedException {
        if (client.traits().capabilities().contains(Capability.FORGETS_KEYS)) {
            Thread.sleep(TTL.plusSeconds(1).toMillis());
            if (client.admin().forget("", Duration.ZERO, TIMEOUT).keys() != 1) {
                throw new IllegalStateException("the key was not forgotten");
            }
        }
    }

    /** A holder that dies: with attributes, waiters, revocations, and enough leases for a session. Others die in {@code exec} and in the recipes. */
    private static void crash(String uri) throws Exception {
        LeaseClient holder = open(uri, "holder");
        KEPT.add(holder.acquire(spec("held").attributes(Map.of("address", "db-1:5432", "ort", "K\u00f6ln")), TIMEOUT));
        KEPT.add(holder.acquire(spec("revoked"), TIMEOUT));
        for (int i = 0; i < 9; i++) {
            KEPT.add(holder.acquire(spec("shard/" + i), TIMEOUT));
        }
        for (String waiter : List.of("first waiter", "second waiter")) {
            KEPT.add(open(uri, waiter).acquireAsync(spec("held"), TIMEOUT));
            Thread.sleep(TTL.toMillis() / 2);
        }
        LeaseClient successor = open(uri, "successor");
        revokeAndGrant(AFTER_REVOCATION.get(0), holder, successor).close();
        KEPT.add(revokeAndGrant(AFTER_REVOCATION.get(1), holder, successor));
        startLimitedExec(uri, holder);
        playRecipes(uri); // late, because a process that lives on ends its minimum holds
        holder.admin()
                .revoke(
                        "revoked",
                        new LeaseAdmin.RevokeOrder("operator", "it hangs", LeaseAdmin.Urgency.AFTER_TTL),
                        TIMEOUT);
    }

    private static Lease revokeAndGrant(String key, LeaseClient holder, LeaseClient successor)
            throws InterruptedException {
        KEPT.add(holder.acquire(spec(key), TIMEOUT));
        holder.admin().revoke(key, new LeaseAdmin.RevokeOrder("operator", "it hangs", LeaseAdmin.Urgency.NOW), TIMEOUT);
        return successor.acquire(spec(key), TIMEOUT);
    }

    private static void startLimitedExec(String uri, LeaseClient observer) {
        new Thread(new FutureTask<>(() -> Build.inThisJvm(limitedExec(uri, "" + TIMEOUT.toSeconds())))).start();
        Awaitility.await().atMost(TIMEOUT).until(() -> observer.inspect(LIMITED).isPresent());
    }

    /** The arguments of a command whose job sleeps. */
    static String[] limitedExec(String uri, String seconds) {
        return new String[] {
            "exec",
            "--provider=" + uri,
            "--ttl=" + TTL.toSeconds() + "s",
            "--at-most-for=" + LIMIT.toMinutes() + "m",
            LIMITED,
            "--",
            "sleep",
            seconds
        };
    }

    private static void playRecipes(String uri) throws InterruptedException {
        LeaseClient worker = LeaseClient.builder()
                .uri(uri)
                .holder(HolderId.of("worker"))
                .shareHeartbeatsFrom(Integer.MAX_VALUE) // so each record shows by itself that it is held
                .open();
        RecipeScenario recipes = new RecipeScenario(worker, TTL);
        KEPT.add(recipes);
        recipes.play();
    }

    private static LeaseClient open(String uri, String holder) {
        LeaseClient client =
                LeaseClient.builder().uri(uri).holder(HolderId.of(holder)).open();
        KEPT.add(client);
        return client;
    }

    static LeaseSpec spec(String key) {
        return LeaseSpec.of(key).ttl(TTL).term(LOWEST_TERM);
    }
}
