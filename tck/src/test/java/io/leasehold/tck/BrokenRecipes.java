package io.leasehold.tck;

import io.leasehold.Capability;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.spi.LeaseRules.Moment;
import io.leasehold.spi.LeaseRules.Transition;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/** Providers that are wrong on purpose in what recipes rely on. */
enum BrokenRecipes implements Mutant {
    INSPECT_ASKS_A_CACHE(Catch.by("16.1", "Reads must be linearizable", "16.3", "16.5")) {
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            return caching(correct, context.clock(), answer -> true);
        }
    },
    INSPECT_REMEMBERS_MISSING_KEYS(Catch.by("16.5", "a writer beside a reader", "16.1", "16.3")) {
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            return caching(correct, context.clock(), Optional::isEmpty);
        }
    },
    INSPECT_HIDES_FREE_KEYS(Catch.by("16.2", "the raised term", "16.3", "16.5")) {
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            return new Port(correct) {
                @Override
                public Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException {
                    return super.inspect(key, timeout).filter(LeaseRecord::namesLease);
                }
            };
        }
    },
    CLEANUP_FORGETS_RAISED_TERMS(Catch.by("16.2", "the raised term")) {
        @Override
        public LeaseProviderFixture fixture() {
            return new MemoryFixture(this) {
                private final MemoryBackEnd backEnd = new MemoryBackEnd(time().clock());

                @Override
                public WriteLeaseProvider open(ProviderContext context) {
                    return forgettingEverything(backEnd);
                }
            };
        }
    },
    INSPECT_DROPS_ATTRIBUTES(Catch.by("16.3", "the attributes of the members", "16.1")) {
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            return new Port(correct) {
                @Override
                public Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException {
                    return super.inspect(key, timeout)
                            .map(record ->
                                    record.toBuilder().attributes(Map.of()).build());
                }
            };
        }
    },
    /** The first refusal of a client is right, so only a contender that asks again gets in. */
    A_SECOND_TRY_IS_GRANTED(Catch.by("16.4", "how many places are taken", "16.3", "16.5", "16.6", "16.7")) {
        /** Recipes try no key whose holder seems to be alive, so each lease looks overdue. */
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            return new Port(correct) {
                @Override
                public Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException {
                    return super.inspect(key, timeout)
                            .map(record -> record.toBuilder()
                                    .expiresAt(record.acquiredAt().minusMillis(1))
                                    .build());
                }
            };
        }

        @Override
        public MemoryBackEnd backEnd(LeaseClock clock) {
            Set<String> refused = ConcurrentHashMap.newKeySet();
            return new MemoryBackEnd(clock) {
                @Override
                Transition<AcquireResult> acquire(LeaseRecord record, AcquireRequest request, Moment moment) {
                    Transition<AcquireResult> real = super.acquire(record, request, moment);
                    boolean isAgain = real.result() instanceof AcquireResult.HeldByOther
                            && !refused.add(request.holder() + " " + record.leaseId());
                    return isAgain ? super.acquire(record, request, BrokenBackEnd.expired(moment)) : real;
                }
            };
        }
    },
    A_CLIENT_RELEASES_ONLY_ITS_LAST_KEY(Catch.by("16.6", "the other keys of a set that failed")) {
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            return new Port(correct) {
                private volatile String last = "";

                @Override
                public AcquireResult acquire(AcquireRequest request, Duration timeout) throws InterruptedException {
                    last = request.key();
                    return super.acquire(request, timeout);
                }

                @Override
                public ReleaseResult release(ReleaseRequest request, Duration timeout) throws InterruptedException {
                    return request.key().equals(last)
                            ? super.release(request, timeout)
                            : new ReleaseResult.NotHeld(Optional.empty());
                }
            };
        }
    },
    A_REFUSAL_RESTARTS_THE_TTL(Catch.by("16.7", "even shares after a worker has died", "16.3", "16.4")) {
        @Override
        public MemoryBackEnd backEnd(LeaseClock clock) {
            return new MemoryBackEnd(clock) {
                @Override
                Transition<AcquireResult> acquire(LeaseRecord record, AcquireRequest request, Moment moment) {
                    Transition<AcquireResult> real = super.acquire(record, request, moment);
                    return real.result() instanceof AcquireResult.HeldByOther
                            ? Mutant.to(
                                    record.toBuilder().beat(record.beat() + 1).build(), real.result())
                            : real;
                }

                /** Otherwise each refusal would wake the refused, for ever. */
                @Override
                boolean tells(Object result) {
                    return super.tells(result) && !(result instanceof AcquireResult.HeldByOther);
                }
            };
        }
    };

    private static final Duration CACHED_FOR = Duration.ofMillis(100);

    private final Catch expected;

    BrokenRecipes(Catch expected) {
        this.expected = expected;
    }

    @Override
    public Catch expected() {
        return expected;
    }

    private record Answer(Optional<LeaseRecord> record, long nanos) {}

    /** Repeats some answers for a moment. A client always sees its own writes, so no test with one client notices. */
    private static WriteLeaseProvider caching(
            WriteLeaseProvider correct, LeaseClock clock, Predicate<Optional<LeaseRecord>> isCached) {
        Map<String, Answer> cache = new ConcurrentHashMap<>();
        return new Port(correct) {
            @Override
            public Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException {
                Answer known = cache.get(key);
                if (known != null && clock.nanoTime() - known.nanos() < CACHED_FOR.toNanos()) {
                    return known.record();
                }
                Optional<LeaseRecord> fresh = super.inspect(key, timeout);
                if (isCached.test(fresh)) {
                    cache.put(key, new Answer(fresh, clock.nanoTime()));
                }
                return fresh;
            }

            @Override
            public AcquireResult acquire(AcquireRequest request, Duration timeout) throws InterruptedException {
                cache.remove(request.key());
                return super.acquire(request, timeout);
            }

            @Override
            public ReleaseResult release(ReleaseRequest request, Duration timeout) throws InterruptedException {
                cache.remove(request.key());
                return super.release(request, timeout);
            }
        };
    }

    private static WriteLeaseProvider forgettingEverything(MemoryBackEnd backEnd) {
        return new MemoryProvider(backEnd, new AtomicBoolean()) {
            @Override
            public ProviderTraits traits() {
                return with(Capability.FORGETS_KEYS);
            }

            @Override
            public Optional<LeaseAdmin> admin() {
                LeaseAdmin correct = super.admin().orElseThrow();
                Class<?>[] types = {LeaseAdmin.class};
                return Optional.of((LeaseAdmin) Proxy.newProxyInstance(
                        types[0].getClassLoader(), types, (proxy, method, arguments) -> {
                            if (!method.getName().equals("forget")) {
                                return method.invoke(correct, arguments);
                            }
                            int keys = backEnd.keys("").size();
                            backEnd.forget();
                            return new LeaseAdmin.Forgotten(keys, Duration.ZERO);
                        }));
            }
        };
    }
}
