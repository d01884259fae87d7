package io.leasehold.spring;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.Permits;
import io.leasehold.spring.LeaseSkippedEvent.Reason;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Decides whether a call of a {@link Leased} method runs, and acquires its lease.
 *
 * <p>The run of a firing notes it in a record, and keeps that taken for a moment. A cron job that has its key to itself uses the record of that key.
 * Any other firing has a record of its own, {@code KEY#JOB}, because the other users of the key would overwrite the note and be kept out by the hold.
 * So has a firing that runs under a permit.
 */
final class Admission {

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);

    // attributes of a record
    private static final String FIRING = "firing";
    private static final String JOB = "leasehold.job";
    private static final String INSTANCE = "leasehold.instance";

    private final Supplier<LeaseClient> client;
    private final Supplier<LeaseSpecs> specs;
    private final Consumer<LeaseSkippedEvent> onSkip;
    private final String instance = UUID.randomUUID().toString();

    /** The scheduled methods of all beans, by the text of their key. */
    private final Map<String, Set<String>> jobs = new ConcurrentHashMap<>();

    /** The first method of each key that has no expression. */
    private final Map<String, LeasedMethod> methods = new ConcurrentHashMap<>();

    private volatile Clock clock = Clock.systemUTC();
    private volatile Optional<Duration> atMostFor = Optional.empty();
    private volatile boolean isStopping;

    Admission(Supplier<LeaseClient> client, Supplier<LeaseSpecs> specs, Consumer<LeaseSkippedEvent> onSkip) {
        this.client = client;
        this.specs = specs;
        this.onSkip = onSkip;
    }

    void setClock(Clock clock) {
        this.clock = clock;
    }

    void setAtMostFor(Optional<Duration> atMostFor) {
        this.atMostFor = atMostFor;
    }

    void setStopping(boolean isStopping) {
        this.isStopping = isStopping;
    }

    boolean isStopping() {
        return isStopping;
    }

    void register(String beanName, LeasedMethod method) {
        if (method.key().isLiteral()) {
            method.requireSamePermits(methods.computeIfAbsent(method.key().text(), key -> method));
        }
        if (method.hasCron() || method.hasPeriod()) {
            jobs.computeIfAbsent(method.key().text(), key -> ConcurrentHashMap.newKeySet())
                    .add(beanName + " " + method.method());
        }
    }

    private boolean isSoleCronJob(LeasedMethod method) {
        return method.hasCron()
                && !method.hasPeriod()
                && jobs.getOrDefault(method.key().text(), Set.of()).size() <= 1;
    }

    /** Blocks. Empty if the method is skipped. */
    Optional<Lease> admit(LeasedMethod method, String key, Optional<Firing> firing) throws InterruptedException {
        Call call = new Call(method, key);
        try {
            return firing.isPresent()
                    ? call.acquireFor(firing.get())
                    : Optional.of(call.acquire(call.spec(), method.waitFor()));
        } catch (LeaseHeldByOtherException e) {
            return call.refused(e, firing.isPresent());
        }
    }

    /** As {@link #admit} for a call that is no firing. Cancelling the future ends the wait. */
    Asked admitLater(LeasedMethod method, String key) {
        Call call = new Call(method, key);
        return new Asked(call.acquireAsync(), refusal -> call.refused(refusal, false));
    }

    /** A wait for a key. {@code onRefusal} returns if the method is skipped, and else throws. */
    record Asked(CompletableFuture<Lease> lease, Consumer<LeaseHeldByOtherException> onRefusal) {}

    private final class Call {
        private final LeasedMethod method;
        private final String key;
        private boolean isFiring;

        private Call(LeasedMethod method, String key) {
            this.method = method;
            this.key = key;
        }

        /** The same on all instances. */
        private String job() {
            Method leased = method.method();
            return HexFormat.of()
                    .toHexDigits((leased.getDeclaringClass().getName() + "." + leased.getName()).hashCode());
        }

        /** A cron job waits for another scheduled job, and knows it by the attribute. */
        private LeaseSpec spec() {
            LeaseSpec spec = method.spec(specs.get().of(key));
            spec = spec.atMostFor().or(() -> atMostFor).map(spec::atMostFor).orElse(spec);
            spec = method.isShortLived() && !isFiring ? spec.shortLived() : spec;
            return method.hasPeriod() ? with(Map.of(JOB, job()), spec) : spec;
        }

        private Lease acquire(LeaseSpec spec, Duration timeout) throws InterruptedException {
            return method.hasPermits()
                    ? Permits.of(client.get(), spec, method.permits()).acquire(timeout)
                    : client.get().acquire(spec, timeout);
        }

        private CompletableFuture<Lease> acquireAsync() {
            return method.hasPermits()
                    ? Permits.of(client.get(), spec(), method.permits()).acquireAsync(method.waitFor())
                    : client.get().acquireAsync(spec(), method.waitFor());
        }

        private Optional<Lease> acquireFor(Firing firing) throws InterruptedException {
            isFiring = true;
            if (isStopping) {
                return skip(Reason.STOPPING);
            }
            Map<String, String> last = attributesOf(key);
            if (!last.containsKey(JOB) && isDone(firing, last)) {
                return skip(Reason.RUN_ELSEWHERE);
            }
            if (method.hasPermits()) {
                return claim(firing) ? Optional.of(acquirePermit(firing)) : skip(Reason.RUN_ELSEWHERE);
            }
            if (isSoleCronJob(method)) {
                return isDone(firing, last) && job().equals(last.get(JOB))
                        ? skip(Reason.RUN_ELSEWHERE)
                        : acquireAlone(method.hasSeveralCrons() ? firing.withoutNext() : firing);
            }
            return claim(firing) ? Optional.of(acquireAmongJobs(firing)) : skip(Reason.RUN_ELSEWHERE);
        }

        /** Waits only if other scheduled jobs may have the permits. */
        private Lease acquirePermit(Firing firing) throws InterruptedException {
            return acquire(
                    with(Map.of(JOB, job(), FIRING, firing.time().toString()), spec()),
                    isSoleCronJob(method) ? Duration.ZERO : firing.patience(clock.instant()));
        }

        private Optional<Lease> acquireAlone(Firing firing) throws InterruptedException {
            try {
                return Optional.of(client.get().acquire(noting(firing, spec()), Duration.ZERO));
            } catch (LeaseHeldByOtherException e) {
                if (isDone(firing, e.record().attributes())) {
                    return skip(Reason.RUN_ELSEWHERE);
                }
                throw e;
            }
        }

        /** Whether this instance runs the firing. It then runs each call that the firing makes. */
        private boolean claim(Firing firing) throws InterruptedException {
            String own = recordOfFirings(firing);
            Map<String, String> last = attributesOf(own);
            if (!isDone(firing, last)) {
                LeaseSpec spec =
                        LeaseSpec.of(own).ttl(spec().ttl()).latestTerm().waitOutDeadHolder();
                try {
                    client.get()
                            .acquire(noting(firing, with(Map.of(INSTANCE, instance), spec)), Duration.ZERO)
                            .close();
                    return true;
                } catch (LeaseHeldByOtherException e) {
                    last = e.record().attributes();
                    if (!isDone(firing, last)) {
                        throw e;
                    }
                }
            }
            return instance.equals(last.get(INSTANCE));
        }

        /** One for each schedule, whose hold would keep out the firing of another. */
        private String recordOfFirings(Firing firing) {
            String suffix = "#" + HexFormat.of().toHexDigits((job() + firing.schedule()).hashCode());
            byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
            return (bytes.length + suffix.length() <= LeaseSpec.MAX_KEY_BYTES ? key : UUID.nameUUIDFromBytes(bytes))
                    + suffix;
        }

        /** Waits for another scheduled job, but not for an earlier run of this one, nor for anybody else. */
        private Lease acquireAmongJobs(Firing firing) throws InterruptedException {
            String time = firing.time().toString();
            LeaseSpec spec = with(Map.of(JOB, job(), FIRING, time), spec());
            try {
                return client.get().acquire(spec, Duration.ZERO);
            } catch (LeaseHeldByOtherException e) {
                Map<String, String> holder = e.record().attributes();
                boolean isEarlierRun = job().equals(holder.get(JOB))
                        && !holder.getOrDefault(FIRING, time).equals(time);
                if (!holder.containsKey(JOB) || isEarlierRun) {
                    throw e;
                }
                return client.get().acquire(spec, firing.patience(clock.instant()));
            }
        }

        private Optional<Lease> refused(LeaseHeldByOtherException refusal, boolean isFiring) {
            if (!method.skipsIfTaken(isFiring)) {
                throw refusal;
            }
            boolean isSurprising = !method.waitFor().isZero() || LeaseScope.hasInherited(method.scopeOf(key));
            LOG.atLevel(isSurprising ? Level.WARN : isFiring ? Level.INFO : Level.DEBUG)
                    .log("{} is skipped: {}", method.method().getName(), refusal.getMessage());
            return skip(Reason.KEY_TAKEN);
        }

        private Optional<Lease> skip(Reason reason) {
            LOG.debug("'{}' does not run here: {}", key, reason);
            onSkip.accept(new LeaseSkippedEvent(key, method.method(), reason));
            return Optional.empty();
        }
    }

    private Map<String, String> attributesOf(String key) throws InterruptedException {
        return client.get().inspect(key).map(LeaseRecord::attributes).orElse(Map.of());
    }

    private boolean isDone(Firing firing, Map<String, String> attributes) {
        String last = attributes.get(FIRING);
        return last != null && firing.isDoneAfter(Instant.parse(last), clock.instant());
    }

    private LeaseSpec noting(Firing firing, LeaseSpec spec) {
        return with(Map.of(FIRING, firing.time().toString()), spec)
                .minimumHold(Durations.max(spec.minimumHold(), firing.hold(clock.instant())));
    }

    private static LeaseSpec with(Map<String, String> more, LeaseSpec spec) {
        Map<String, String> attributes = new HashMap<>(spec.attributes());
        attributes.putAll(more);
        return spec.attributes(attributes);
    }
}
