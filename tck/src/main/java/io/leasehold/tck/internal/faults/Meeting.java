package io.leasehold.tck.internal.faults;

import io.leasehold.LeaseClock;
import io.leasehold.spi.Deadline;
import io.leasehold.tck.ChosenMessage;
import io.leasehold.tck.FaultProxy.Direction;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.RuleContext;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** Lets a call meet the work of a rival. What a scenario checks afterwards must hold in whichever order the server has seen the two. */
public abstract class Meeting {

    /** A rival may wait for a lock of the call that is held up, or share its connection. */
    private static final Duration MAX_WAIT_FOR_RIVAL = Duration.ofSeconds(1);

    private static final Duration TIME_TO_SEND = Duration.ofMillis(100);
    private static final Duration TIME_FOR_RACES = Duration.ofSeconds(1);
    private static final int MIN_RACES = 30;
    private static final int MAX_RACES = 300;

    public record Both<A, B>(Ending<A> call, Ending<B> rival) {}

    /** Blocks until both have ended. A scenario calls this once. */
    public abstract <A, B> Both<A, B> of(Callable<A> call, Callable<B> rival);

    /** Plays a scenario once for each round trip of its call. The proxy holds that answer back while the rival works. */
    public static void forced(Wire wire, Consumer<Meeting> scenario) {
        wire.forEachRoundTrip(nth -> {
            AtomicBoolean isMet = new AtomicBoolean();
            scenario.accept(new Meeting() {
                @Override
                public <A, B> Both<A, B> of(Callable<A> call, Callable<B> rival) {
                    ChosenMessage answer = wire.proxy().hold(Direction.TO_CLIENT, wire.answer(nth));
                    Future<Ending<A>> first = ConcurrentStart.start(() -> Ending.of(call));
                    isMet.set(wire.meets(answer, first));
                    if (!isMet.get()) {
                        wire.proxy().heal();
                    }
                    Future<Ending<B>> second = ConcurrentStart.start(() -> Ending.of(rival));
                    KitTime.real().passUntil(MAX_WAIT_FOR_RIVAL, second::isDone);
                    wire.proxy().heal();
                    return new Both<>(ConcurrentStart.await(first), ConcurrentStart.await(second));
                }
            });
            return isMet.get();
        });
    }

    /** Plays a scenario many times, without a proxy. Every other time, the rival begins at a random moment of the call. */
    public static void raced(RuleContext context, Consumer<Meeting> scenario) {
        LeaseClock clock = LeaseClock.system();
        AtomicLong nanosOfCall = new AtomicLong();
        Deadline enough = new Deadline(TIME_FOR_RACES, clock);
        for (int race = 0; race < MIN_RACES || (race < MAX_RACES && !enough.isOver()); race++) {
            long lag = race % 2 == 0 ? 0 : context.random().nextLong(nanosOfCall.get() + 1);
            scenario.accept(new Meeting() {
                @Override
                public <A, B> Both<A, B> of(Callable<A> call, Callable<B> rival) {
                    CompletableFuture<Ending<A>> first = new CompletableFuture<>();
                    CompletableFuture<Ending<B>> second = new CompletableFuture<>();
                    ConcurrentStart.run(
                            () -> {
                                long began = clock.nanoTime();
                                first.complete(Ending.of(call));
                                nanosOfCall.set(clock.nanoTime() - began);
                            },
                            () -> {
                                LockSupport.parkNanos(lag);
                                second.complete(Ending.of(rival));
                            });
                    return new Both<>(first.join(), second.join());
                }
            });
        }
    }

    /** Lets a rival write during a read, and then begins the same read again. Returns the answer of the second read, if all went well. */
    public final <T> Optional<T> readAgainAfter(Callable<T> read, Runnable write) {
        Callable<Future<Ending<T>>> rival = () -> {
            write.run();
            CountDownLatch begun = new CountDownLatch(1);
            Future<Ending<T>> again = ConcurrentStart.start(() -> {
                begun.countDown();
                return Ending.of(read);
            });
            begun.await();
            KitTime.real().passUntil(TIME_TO_SEND, again::isDone); // it may wait behind the first read
            return again;
        };
        return of(read, rival)
                .rival()
                .answer()
                .flatMap(again -> ConcurrentStart.await(again).answer());
    }
}
