package io.leasehold.benchmarks;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.recipe.LeaseSet;
import io.leasehold.recipe.Permits;
import io.leasehold.spring.LeaseSpecs;
import io.leasehold.spring.Leased;
import io.leasehold.spring.LeasedPostProcessor;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.springframework.context.support.GenericApplicationContext;

/** The ways in which a program can lock a key with Leasehold. */
enum LeaseApi {
    ACQUIRE("acquire"),
    ASYNC("acquireAsync"),
    ANNOTATION("@Leased"),
    SET("LeaseSet"),
    PERMIT("a permit");

    static final int KEYS_OF_SET = 3;

    private static final Duration MAX_WAIT = Duration.ofMinutes(1);

    final String title;

    LeaseApi(String title) {
        this.title = title;
    }

    /** Leasehold with its defaults, used in this way. */
    Contender on(String uri) {
        return Contender.leasehold(uri, this::client).as(title, this == ACQUIRE ? Role.OURS : Role.VARIANT);
    }

    int keysPerCall() {
        return this == SET ? KEYS_OF_SET : 1;
    }

    /** With {@link #ASYNC} and {@link #ANNOTATION}, the acquire of the returned client has released the key already. */
    LockClient client(LeaseClient leases, Function<String, LeaseSpec> specs) {
        return switch (this) {
            case ACQUIRE -> new LockClient(key -> leases.acquire(specs.apply(key), MAX_WAIT)::release, leases::close);
            case ASYNC ->
                new LockClient(
                        key -> {
                            leases.acquireAsync(specs.apply(key), MAX_WAIT)
                                    .thenCompose(Lease::releaseAsync)
                                    .get();
                            return () -> {};
                        },
                        leases::close);
            case ANNOTATION -> annotated(leases, specs::apply);
            case SET ->
                new LockClient(key -> LeaseSet.acquire(leases, specsOfSet(key, specs), MAX_WAIT)::close, leases::close);
            case PERMIT ->
                new LockClient(
                        key -> Permits.of(leases, specs.apply(key), RecipeContenders.PERMITS)
                                .acquire(MAX_WAIT)::release,
                        leases::close);
        };
    }

    private static List<LeaseSpec> specsOfSet(String name, Function<String, LeaseSpec> specs) {
        return IntStream.range(0, KEYS_OF_SET)
                .mapToObj(member -> specs.apply(name + "-" + member))
                .toList();
    }

    /** Spring closes the client together with its context. */
    private static LockClient annotated(LeaseClient leases, LeaseSpecs specs) {
        GenericApplicationContext context = new GenericApplicationContext();
        context.registerBean(LeaseClient.class, () -> leases);
        context.registerBean(LeaseSpecs.class, () -> specs);
        context.registerBean(
                LeasedPostProcessor.class,
                () -> new LeasedPostProcessor(
                        context.getBeanProvider(LeaseClient.class), context.getBeanProvider(LeaseSpecs.class)));
        context.registerBean(Service.class, Service::new);
        context.refresh();
        Service service = context.getBean(Service.class);
        return new LockClient(
                key -> {
                    service.work(key);
                    return () -> {};
                },
                context);
    }

    /** A bean whose method does nothing under its lease. */
    static class Service {
        @Leased(value = "#{#p0}", waitFor = "1m", ifTaken = Leased.IfTaken.THROW)
        public void work(String key) {}
    }
}
