package io.leasehold.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.benchmarks.LockClient.Held;
import io.leasehold.jdbc.JdbcLeases;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A library on one server: Leasehold, a bare driver, or a rival.
 *
 * @param name with the version, for the tables; also tells another process of this program which library it is to use
 * @param waits whether a client waits for a key that another client holds
 */
record Contender(String name, Role role, String uri, boolean waits, Opener opener) {

    private static final int LOCAL_TURNS = 16;
    private static final String DRIVER_SETTING = "useServerPrepStmts";

    /** Opens a client of a library. The ttl says how long the server keeps a key of a client that has died. */
    interface Opener {
        LockClient open(Duration ttl) throws Exception;
    }

    /** How a program locks a key with Leasehold. Closing the result closes the lease client. */
    interface Usage {
        LockClient of(LeaseClient leases, Function<String, LeaseSpec> specs);
    }

    /** Leasehold, on any server. */
    static Contender leasehold(String uri) {
        return leasehold(uri, Contender::lockClient);
    }

    static Contender leasehold(String uri, Usage usage) {
        return new Contender(
                "leasehold",
                Role.OURS,
                uri,
                true,
                ttl -> withShortLived(LeaseClient.open(uri), () -> provider(uri), usage, ttl, () -> {}));
    }

    /** Leasehold in its fastest documented set-up. On SQL each set-up has its own table, so that it is not notified of the others' writes. */
    static Contender leaseholdForSpeed(String server) {
        return withDriverSetting(server, tuned -> {
            String uri = scheme(tuned).equals("jdbc") ? withParameter(tuned, "table=leasehold_for_speed") : tuned;
            return new Contender(
                    "leasehold for speed: localTurns(" + LOCAL_TURNS + ")", Role.VARIANT, uri, true, ttl -> {
                        LeaseClient client = LeaseClient.builder()
                                .uri(uri)
                                .localTurns(LOCAL_TURNS)
                                .open();
                        return withShortLived(client, () -> provider(uri), Contender::lockClient, ttl, () -> {});
                    });
        });
    }

    /** Leasehold with its defaults, on such a pool as the other libraries have. */
    static Contender leaseholdOnDataSource(String uri) {
        return new Contender("leasehold with a DataSource", Role.VARIANT, uri, true, ttl -> {
            HikariDataSource pool = BareDrivers.sqlPool(uri);
            JdbcLeases store = JdbcLeases.using(pool).table("leasehold_on_pool");
            LeaseClient client = LeaseClient.builder().provider(store).open();
            return withShortLived(client, () -> store.open(ProviderContext.system()), Contender::lockClient, ttl, pool);
        });
    }

    /** Whether the manual names a setting that makes this server's driver faster. */
    static boolean hasDriverSetting(String uri) {
        return uri.startsWith("jdbc:mariadb:") || uri.startsWith("jdbc:mysql:");
    }

    /** Gives a set-up that setting, if there is one, and adds it to the name. */
    static Contender withDriverSetting(String uri, Function<String, Contender> setUp) {
        if (!hasDriverSetting(uri)) {
            return setUp.apply(uri);
        }
        Contender tuned = setUp.apply(withParameter(uri, DRIVER_SETTING + "=true"));
        return new Contender(tuned.name + ", " + DRIVER_SETTING, tuned.role, uri, tuned.waits, tuned.opener);
    }

    static String withParameter(String uri, String parameter) {
        return uri + (uri.contains("?") ? "&" : "?") + parameter;
    }

    private static WriteLeaseProvider provider(String uri) {
        return WriteLeaseProviderFactory.open(ProviderSettings.parse(uri), ProviderContext.system());
    }

    private static LockClient withShortLived(
            LeaseClient leases, Supplier<WriteLeaseProvider> store, Usage usage, Duration ttl, Closeable pool) {
        LockClient client = usage.of(leases, key -> LeaseSpec.of(key).ttl(ttl));
        ShortLivedClients shortLived = new ShortLivedClients(store, usage, ttl);
        return new LockClient(
                client.library(), client.attempt(), Optional.of(shortLived::open), Optional.empty(), () -> {
                    client.close();
                    shortLived.close();
                    pool.close();
                });
    }

    /** Clients that share one provider. Each deletes the records of its keys when it closes, and the provider keeps its connections. */
    private static final class ShortLivedClients {
        private final Supplier<WriteLeaseProvider> store;
        private final Usage usage;
        private final Duration ttl;
        private @Nullable WriteLeaseProvider provider;

        ShortLivedClients(Supplier<WriteLeaseProvider> store, Usage usage, Duration ttl) {
            this.store = store;
            this.usage = usage;
            this.ttl = ttl;
        }

        LockClient open() {
            if (provider == null) {
                provider = store.get();
            }
            LeaseClient client = LeaseClient.builder().provider(provider).open();
            return usage.of(client, key -> LeaseSpec.of(key).ttl(ttl).shortLived());
        }

        void close() {
            if (provider != null) {
                provider.close();
            }
        }
    }

    /** The first word of the name, which the set-ups of one library share. A baseline has code of its own. */
    String library() {
        return role == Role.LIMIT ? name : name.replaceFirst(" .*", "");
    }

    Contender as(String otherName, Role otherRole) {
        return new Contender(otherName, otherRole, uri, waits, opener);
    }

    /** Marks the usual set-up of a rival that also runs in a faster one. */
    Contender asUsual() {
        return as(name, Role.USUAL);
    }

    static LockClient lockClient(LeaseClient client, Duration ttl) {
        return lockClient(client, key -> LeaseSpec.of(key).ttl(ttl));
    }

    private static LockClient lockClient(LeaseClient client, Function<String, LeaseSpec> specs) {
        return new LockClient(
                key -> {
                    Lease lease = client.acquire(specs.apply(key));
                    return Held.of(lease::release, lease::isHeld);
                },
                key -> client.tryAcquire(specs.apply(key)).isPresent(),
                client::close);
    }

    static Contender limit(String name, Class<?> driver, String uri, Opener opener) {
        return new Contender(name + " " + versionOf(driver), Role.LIMIT, uri, false, opener);
    }

    static Contender rival(String name, Class<?> library, String kind, String uri, Opener opener) {
        return new Contender((name + " " + versionOf(library) + " " + kind).strip(), Role.RIVAL, uri, true, opener);
    }

    /** Reads the version from the name of a class's jar, such as {@code 3.52.0}. */
    static String versionOf(Class<?> type) {
        String jar = type.getProtectionDomain().getCodeSource().getLocation().getPath();
        return jar.replaceFirst(".*-(\\d[^/]*?)(\\.RELEASE)?\\.jar", "$1");
    }

    /** All contenders on a server, Leasehold first. They release each key before its ttl ends. */
    static List<Contender> all(String uri) {
        Contender ours = leasehold(uri);
        return switch (scheme(uri)) {
            case "redis" ->
                List.of(
                        ours,
                        BareDrivers.redis(uri),
                        Rivals.redisson(uri),
                        Rivals.redissonSpinning(uri),
                        Rivals.redissonFenced(uri));
            case "etcd" -> List.of(ours, BareDrivers.etcd(uri), Rivals.jetcd(uri), Rivals.jetcdReusingLeases(uri));
            case "zookeeper" -> List.of(ours, BareDrivers.zooKeeper(uri), Rivals.curator(uri));
            case "dynamodb" ->
                List.of(
                        ours,
                        BareDrivers.dynamoDb(uri),
                        Rivals.amazonLockClient(uri),
                        Rivals.amazonLockClientPollingOften(uri));
            case "jdbc" ->
                List.of(
                        ours,
                        BareDrivers.sql(uri),
                        Rivals.shedLock(uri),
                        withDriverSetting(uri, Rivals::shedLockWithAutoCommit),
                        Rivals.springIntegration(uri),
                        withDriverSetting(uri, Rivals::springIntegrationWithAutoCommit));
            case "mongodb" -> List.of(ours, Rivals.shedLockOnMongo(uri));
            case "raft" -> List.of(ours, BareDrivers.raft(uri));
            case "s3", "file", "local" -> List.of(ours);
            default -> throw new IllegalArgumentException("no contenders are known for " + uri);
        };
    }

    /** Leasehold with its defaults, and each other library in its usual set-up and in its fastest one. */
    static List<Contender> libraries(String uri) {
        return all(uri).stream()
                .filter(contender ->
                        contender.role() != Role.LIMIT && !contender.name().endsWith("RFencedLock"))
                .toList();
    }

    /** The contenders that keep a key alive for as long as the client wants, Leasehold first. */
    static List<Contender> keepingAlive(String uri) {
        Contender ours = leasehold(uri);
        return switch (scheme(uri)) {
            case "redis" -> List.of(ours, Rivals.redisson(uri));
            case "etcd" -> List.of(ours, Rivals.jetcdKeptAlive(uri));
            case "zookeeper" -> List.of(ours, Rivals.curator(uri));
            case "dynamodb" -> List.of(ours, Rivals.amazonLockClient(uri));
            default -> List.of(ours);
        };
    }

    /** Finds a contender by its name, for another process of this program. */
    static Contender named(String name, String uri) {
        if (name.equals("leasehold")) {
            return leasehold(uri);
        }
        return Stream.concat(all(uri).stream(), keepingAlive(uri).stream())
                .filter(contender -> contender.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no contender '" + name + "' is known for " + uri));
    }

    static String scheme(String uri) {
        return uri.substring(0, uri.indexOf(':'));
    }

    LockClient open(Duration ttl) throws Exception {
        return opener.open(ttl);
    }
}
