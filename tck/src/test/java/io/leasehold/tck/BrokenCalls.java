package io.leasehold.tck;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.spi.LeaseRules.Moment;
import io.leasehold.spi.LeaseRules.Transition;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Reclaim;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult.StillHeld;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat;
import io.leasehold.tck.internal.harness.Unchecked;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Providers that are wrong on purpose in a feature beyond plain locks, or in a call that is disturbed. */
enum BrokenCalls implements Mutant {
    IGNORES_RECLAIM(Catch.by("17.1", "acquire ignores AcquireRequest.reclaim", "17.2")) {
        @Override
        public MemoryBackEnd backEnd(LeaseClock clock) {
            return new MemoryBackEnd(clock) {
                @Override
                Transition<AcquireResult> acquire(LeaseRecord record, AcquireRequest request, Moment moment) {
                    return super.acquire(
                            record,
                            new AcquireRequest(
                                    request.key(),
                                    request.leaseId(),
                                    request.seenGeneration(),
                                    request.holder(),
                                    request.ttl(),
                                    request.term(),
                                    Reclaim.NEVER,
                                    request.attributes()),
                            moment);
                }
            };
        }
    },

    ANYBODY_RECLAIMS(Catch.by("17.1", "a reclaim of another holder's lease")) {
        @Override
        public MemoryBackEnd backEnd(LeaseClock clock) {
            return new MemoryBackEnd(clock) {
                @Override
                Transition<AcquireResult> acquire(LeaseRecord record, AcquireRequest request, Moment moment) {
                    return super.acquire(
                            record, request, request.reclaim() == Reclaim.NEVER ? moment : Moment.at(moment.now()));
                }
            };
        }
    },

    A_RECLAIM_KEEPS_THE_OLD_TTL(Catch.by("17.2", "a try during a minimum hold", "17.1")) {
        @Override
        public MemoryBackEnd backEnd(LeaseClock clock) {
            return new MemoryBackEnd(clock) {
                @Override
                Transition<AcquireResult> acquire(LeaseRecord record, AcquireRequest request, Moment moment) {
                    boolean reclaims = request.reclaim() == Reclaim.OWN_HOLDER && record.namesLease();
                    return super.acquire(record, reclaims ? request.withTtl(record.ttl()) : request, moment);
                }
            };
        }
    },

    IGNORES_THE_SUCCESSOR(Catch.by("17.3", "release ignores ReleaseRequest.successor")) {
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            return new Port(correct) {
                @Override
                public ReleaseResult release(ReleaseRequest request, Duration timeout) throws InterruptedException {
                    return super.release(new ReleaseRequest(request.key(), request.leaseId()), timeout);
                }
            };
        }
    },

    A_FAILED_HEARTBEAT_COUNTS_AS_MADE(Catch.by("1.2", "is not counted in the record")) {
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            return new Port(correct) {
                @Override
                public HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException {
                    try {
                        return super.heartbeat(beat, timeout);
                    } catch (LeaseException e) {
                        return new HeartbeatResult.StillHeld(beat.guard());
                    }
                }
            };
        }
    },

    A_RESERVATION_NEVER_ENDS(Catch.by("17.3", "after the ttl of a reservation")) {
        @Override
        public MemoryBackEnd backEnd(LeaseClock clock) {
            return new MemoryBackEnd(clock) {
                @Override
                Transition<AcquireResult> acquire(LeaseRecord record, AcquireRequest request, Moment moment) {
                    return super.acquire(
                            record,
                            request,
                            record.reservedFor().isPresent() ? new Moment(record.ttl(), moment.now()) : moment);
                }
            };
        }
    },

    A_REFUSAL_SHOWS_NO_HEARTBEATS(Catch.by("17.4", "beat has not grown")) {
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            return new Port(correct) {
                @Override
                public AcquireResult acquire(AcquireRequest request, Duration timeout) throws InterruptedException {
                    AcquireResult result = super.acquire(request, timeout);
                    return result instanceof AcquireResult.HeldByOther held
                            ? new AcquireResult.HeldByOther(
                                    held.record().toBuilder().beat(0).build(), held.retryAfter())
                            : result;
                }
            };
        }
    },

    A_FIRST_ATTEMPT_GETS_ANOTHER_LEASE_ID(Catch.by("17.5", "an acquire that repeats acquireFirst")) {
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            return new Port(correct) {
                @Override
                public AcquireResult acquireFirst(AcquireRequest request, Duration timeout)
                        throws InterruptedException {
                    return acquire(
                            new AcquireRequest(
                                    request.key(),
                                    LeaseId.random(),
                                    request.seenGeneration(),
                                    request.holder(),
                                    request.ttl(),
                                    request.term(),
                                    request.reclaim(),
                                    request.attributes()),
                            timeout);
                }
            };
        }
    },

    A_HEARTBEAT_IGNORES_A_REVOCATION(Catch.by("17.6", "the heartbeat of a revoked lease")) {
        @Override
        public MemoryBackEnd backEnd(LeaseClock clock) {
            return new MemoryBackEnd(clock) {
                @Override
                Transition<HeartbeatResult> heartbeat(LeaseRecord record, Heartbeat beat, Moment moment) {
                    return super.heartbeat(record.toBuilder().unrevoked().build(), beat, moment);
                }
            };
        }
    },

    NO_LEASE_LEAVES_A_SHARED_HEARTBEAT(Catch.by("17.7", "has left its shared heartbeat")) {
        @Override
        public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
            Set<Heartbeat> members = ConcurrentHashMap.newKeySet();
            SharedHeartbeat session = new SharedHeartbeat() {
                @Override
                public List<LeaseId> send(Duration timeout) {
                    return members.stream()
                            .filter(beat ->
                                    !(Unchecked.call(() -> correct.heartbeat(beat, timeout)) instanceof StillHeld))
                            .map(beat -> beat.guard().leaseId())
                            .toList();
                }

                @Override
                public void leave(LeaseId lease) {}
            };
            return new Port(correct) {
                @Override
                public ProviderTraits traits() {
                    return MemoryProvider.with(Capability.BATCHED_HEARTBEATS);
                }

                @Override
                public HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException {
                    HeartbeatResult result = super.heartbeat(beat, timeout);
                    if (beat.mayBeShared() && result instanceof StillHeld held) {
                        members.add(beat);
                        return new StillHeld(held.guard(), Optional.of(session));
                    }
                    return result;
                }
            };
        }
    },

    SWALLOWS_INTERRUPTS(Catch.by("1.5", "has swallowed the interrupt")) {
        @Override
        public LeaseProviderFixture fixture() {
            return BrokenKvStore.AN_INTERRUPT_BECOMES_AN_IO_EXCEPTION.fixture();
        }
    },

    CHECKS_THE_HOLDER_AND_THEN_WRITES(Catch.by("8.5", "two clients were granted one key")) {
        @Override
        public LeaseProviderFixture fixture() {
            return BrokenKvStore.CHECKS_AND_THEN_WRITES.fixture();
        }
    },

    A_RESET_IS_UNAVAILABLE(Catch.by("10.16", "must mean that nothing changed")) {
        @Override
        public LeaseProviderFixture fixture() {
            return BrokenKvStore.A_RESET_IS_UNAVAILABLE.fixture();
        }
    };

    @SuppressWarnings("ImmutableEnumChecker") // its set cannot be changed
    private final Catch expected;

    BrokenCalls(Catch expected) {
        this.expected = expected;
    }

    @Override
    public Catch expected() {
        return expected;
    }
}
