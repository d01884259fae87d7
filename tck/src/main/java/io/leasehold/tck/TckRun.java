package io.leasehold.tck;

import io.leasehold.Durations;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseScheduler;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs the kit outside of a build, on a back end that is deployed already and named by a URI. The back end is not disturbed: rules
 * that need one of its faults stay untested. Every key used begins with {@link #keyPrefix()}; the providers under test refuse all
 * others. As everywhere, the records of these keys stay.
 *
 * <p>Needs {@code junit-platform-launcher} and {@code junit-jupiter-engine} on the class path. Not thread-safe.
 */
public final class TckRun {

    /** The launcher runs the tests on the thread that calls it. */
    private static final ThreadLocal<TckRun> CURRENT = new ThreadLocal<>();

    private static final Duration LEAST_TTL = Duration.ofSeconds(2);
    private static final int TIMES_SMALLEST = 2;

    private final String uri;
    private final String keyPrefix =
            "tck-" + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong()) + "/";
    private final AtomicInteger fixtures = new AtomicInteger();
    private final ProviderTraits traits;
    private Duration ttl;
    private Optional<TckReport> report = Optional.empty();

    private TckRun(String uri) {
        this.uri = uri;
        try (UriFixture probe = new UriFixture(uri, keyPrefix, LEAST_TTL)) {
            this.traits = probe.keeper.traits();
        }
        Duration above = traits.smallestTtl().multipliedBy(TIMES_SMALLEST);
        this.ttl = Durations.max(LEAST_TTL, above);
    }

    /**
     * Prepares a run: opens a provider, to learn its bounds, and closes it. The ttl is twice the provider's smallest,
     * but two seconds at least. Fails with {@link IllegalArgumentException} if the URI is malformed or nothing on the
     * class path serves it, and as the provider does if the back end cannot be reached or is refused.
     */
    public static TckRun against(String uri) {
        return new TckRun(uri);
    }

    /**
     * Sets the ttl of most leases in the tests. A run takes some hundreds of it; where it is short, pauses of the machine look like
     * faults of the provider. Fails with {@link IllegalArgumentException} if the provider does not allow it.
     */
    public TckRun ttl(Duration ttl) {
        if (ttl.compareTo(traits.smallestTtl()) < 0 || ttl.compareTo(traits.largestTtl()) > 0) {
            throw new IllegalArgumentException("ttl is " + Durations.text(ttl) + "; the limits are "
                    + Durations.text(traits.smallestTtl()) + " and " + Durations.text(traits.largestTtl()));
        }
        this.ttl = ttl;
        return this;
    }

    /** {@return the random prefix of all keys of this run} */
    public String keyPrefix() {
        return keyPrefix;
    }

    /** Runs all tests, one after the other, on this thread. Tells of each that ended. */
    public TckReport run(Progress progress) {
        LauncherDiscoveryRequest request = LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(UriTck.class))
                .configurationParameter("junit.jupiter.execution.parallel.enabled", "false")
                .build();
        TestExecutionListener listener = new TestExecutionListener() {
            private int total;
            private int done;

            @Override
            public void testPlanExecutionStarted(TestPlan plan) {
                total = (int) plan.countTestIdentifiers(TestIdentifier::isTest);
            }

            @Override
            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                if (test.isTest()) {
                    done++;
                    progress.ended(test.getDisplayName().replaceFirst("\\(.*", "()"), done, total);
                }
            }
        };
        CURRENT.set(this);
        try {
            LauncherFactory.create(LauncherConfig.builder()
                            .enableTestExecutionListenerAutoRegistration(false)
                            .build())
                    .execute(request, listener);
        } finally {
            CURRENT.remove();
        }
        return report.orElseThrow(
                () -> new IllegalStateException("no test ran; junit-jupiter-engine has to be on the class path"));
    }

    static Optional<TckRun> current() {
        return Optional.ofNullable(CURRENT.get());
    }

    LeaseProviderFixture newFixture() {
        return new UriFixture(uri, keyPrefix + fixtures.incrementAndGet() + "/", ttl);
    }

    void finished(TckReport made) {
        report = Optional.of(made);
    }

    /** Gets told how far a run is. */
    @FunctionalInterface
    public interface Progress {
        /** So many of all tests have ended, this one last. Its name begins with the rule's id. */
        void ended(String test, int done, int total);
    }

    /** A server named by a URI, in real time and without faults of the server. Its providers reach only keys with the prefix. */
    static final class UriFixture implements LeaseProviderFixture {
        private final KitTime time = KitTime.real();
        private final ProviderSettings settings;
        private final String uri;
        private final String keyPrefix;
        private final Duration ttl;
        private final LeaseScheduler scheduler = time.clock().newScheduler("tck-keeper");

        /** Open during the whole test, as a server is: a provider in this JVM follows the clock of the client that opened it first. */
        private final WriteLeaseProvider keeper;

        UriFixture(String uri, String keyPrefix, Duration ttl) {
            this.uri = uri;
            this.settings = settingsOf(uri);
            this.keyPrefix = keyPrefix;
            this.ttl = ttl;
            try {
                this.keeper = open(ProviderContext.of(time.clock(), scheduler));
            } catch (RuntimeException e) {
                scheduler.close();
                throw e;
            }
        }

        /** The rules are chosen by the capabilities at opening. S3 tests deletions that early only if the URI asks for them. */
        static ProviderSettings settingsOf(String uri) {
            ProviderSettings given = ProviderSettings.parse(uri);
            return given.scheme().equals("s3") && !given.others(List.of()).containsKey("forget-keys")
                    ? ProviderSettings.from(uri).set("forget-keys", "on").build()
                    : given;
        }

        @Override
        public String name() {
            return settings.toString();
        }

        @Override
        public WriteLeaseProvider open(ProviderContext context) {
            return guarded(WriteLeaseProvider.class, WriteLeaseProviderFactory.open(settings, context), keyPrefix);
        }

        /** Found only if the factory of the scheme says how to connect a store. */
        @Override
        public Optional<RecordStore> store(ProviderContext context) throws Exception {
            for (WriteLeaseProviderFactory factory : WriteLeaseProviderFactory.installed()) {
                if (factory instanceof RecordStoreFactory stores
                        && (factory.scheme().equals(settings.scheme())
                                || factory.aliases().contains(settings.scheme()))) {
                    return Optional.of(stores.connect(settings, context));
                }
            }
            return Optional.empty();
        }

        @Override
        public KitTime time() {
            return time;
        }

        @Override
        public Duration ttl() {
            return ttl;
        }

        @Override
        public String keyPrefix() {
            return keyPrefix;
        }

        @Override
        public Optional<String> uri() {
            return settings.scheme().equals("local") ? Optional.empty() : StoreFixture.uriForOthers(uri, settings);
        }

        @Override
        public void close() {
            keeper.close();
            scheduler.close();
        }
    }

    /** Refuses each call that is about a key without the prefix, before it reaches the provider. */
    static <T> T guarded(Class<T> type, T provider, String prefix) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    for (Object argument : arguments == null ? new Object[0] : arguments) {
                        String key = keyIn(argument);
                        if (key != null && !key.startsWith(prefix)) {
                            throw new IllegalArgumentException(
                                    "the key '" + key + "' is not of this run; its keys begin with '" + prefix + "'");
                        }
                    }
                    try {
                        Object answer = method.invoke(provider, arguments);
                        return method.getName().equals("admin")
                                ? ((Optional<?>) answer)
                                        .map(admin -> guarded(LeaseAdmin.class, (LeaseAdmin) admin, prefix))
                                : answer;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    /** The key, or the prefix of many keys, that an argument names. */
    private static @Nullable String keyIn(Object argument) {
        return switch (argument) {
            case AcquireRequest request -> request.key();
            case Heartbeat heartbeat -> heartbeat.guard().key();
            case ReleaseRequest request -> request.key();
            case String key -> key;
            case null, default -> null;
        };
    }
}
