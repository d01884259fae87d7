package io.leasehold.internal.move;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.internal.EndOfLease;
import io.leasehold.internal.KeptUntilCommit;
import io.leasehold.internal.shutdown.Abandonable;
import io.leasehold.internal.shutdown.ThreadBound;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A key that is held in the new store and, until the switch, in the old one. It has the lease id of the new store, so that it keeps its identity. It is
 * held while both parts are, except that the switch ends the need for the old part. Thread-safe.
 */
final class MovingLease implements Lease, Abandonable, ThreadBound, KeptUntilCommit {

    private final Stores stores;
    private final MovingLeases all;
    private final Lease inNew;
    private final Fence fence;
    private final Duration lingers;
    private final long grantedNanos;
    private final EndOfLease ended = new EndOfLease();
    private final AtomicBoolean followsParts = new AtomicBoolean();
    private volatile @Nullable Lease inOld;
    private volatile @Nullable LossReason end;

    /**
     * Takes over both parts.
     *
     * @param token of the store that gives the tokens at the time of the grant
     */
    MovingLease(
            Stores stores, MovingLeases all, Lease inNew, Optional<Lease> inOld, FencingToken token, LeaseSpec spec) {
        this.stores = stores;
        this.all = all;
        this.inNew = inNew;
        this.inOld = inOld.orElse(null);
        this.fence = new Fence(inNew.key(), token, inNew.fence().leaseId());
        this.lingers = spec.ttl().plus(spec.lockDelay());
        this.grantedNanos = stores.next.client().clock().nanoTime();
    }

    List<Lease> parts() {
        Lease old = inOld;
        return old == null ? List.of(inNew) : List.of(old, inNew);
    }

    @Override
    public String key() {
        return fence.key();
    }

    @Override
    public FencingToken token() {
        return fence.token();
    }

    @Override
    public Fence fence() {
        return fence;
    }

    @Override
    public Map<String, String> attributes() {
        return inNew.attributes();
    }

    @Override
    public boolean isHeld() {
        Lease old = inOld;
        return end == null && ((inNew.isHeld() && (old == null || old.isHeld())) || settle());
    }

    /** Ends the lease if a part that it needs is over. Returns whether it is still held. */
    boolean settle() {
        LossReason reason;
        synchronized (this) {
            if (end != null) {
                return false;
            }
            Lease old = inOld;
            Optional<LossReason> ofOld = old == null ? Optional.empty() : lossOf(old);
            if (ofOld.equals(Optional.of(LossReason.FENCED)) && stores.hasBegunToSwitch()) {
                inOld = null; // the old store now refuses the key to all who do not ask the new one first
                ofOld = Optional.empty();
            }
            Optional<LossReason> loss = ofOld.or(() -> lossOf(inNew));
            if (loss.isEmpty()) {
                return true;
            }
            reason = loss.get();
            end = reason;
        }
        // the work may go on for a while, as if the other part got no more heartbeats
        List<Lease> parts = parts();
        all.later(() -> parts.forEach(Lease::close), lingers);
        announce(reason);
        return false;
    }

    private static Optional<LossReason> lossOf(Lease part) {
        try {
            part.requireHeld(Duration.ZERO);
            return Optional.empty();
        } catch (LeaseLostException e) {
            return Optional.of(e.reason());
        }
    }

    /** After the switch. A lease that was lost before stays so. */
    void dropOldPart() {
        Lease judged;
        do {
            judged = inOld;
        } while (judged != null && settle() && !dropIfHeld(judged));
        if (judged != null && inOld == null) { // or the old client would wait for it when it closes
            CompletableFuture<Void> unused = judged.releaseAsync();
        }
    }

    private synchronized boolean dropIfHeld(Lease old) {
        if (old.isHeld()) {
            inOld = null;
        }
        return inOld == null;
    }

    /** That of the part which has ended this lease. */
    String explanation() {
        for (Lease part : parts()) {
            try {
                part.requireHeld(Duration.ZERO);
            } catch (LeaseLostException e) {
                if (e.reason() == end) {
                    return e.explanation();
                }
            }
        }
        return "";
    }

    private void announce(LossReason reason) {
        ended.tell(reason, all::soon, () -> {}); // must precede the listeners, which may run on this thread
        all.end(fence, reason, Duration.ofNanos(stores.next.client().clock().nanoTime() - grantedNanos));
    }

    @Override
    public LeaseState state() {
        if (!isHeld()) {
            return end == LossReason.RESIGNED ? LeaseState.RELEASED : LeaseState.LOST;
        }
        return parts().stream().allMatch(part -> part.state() == LeaseState.SAFE)
                ? LeaseState.SAFE
                : LeaseState.AT_RISK;
    }

    @Override
    public Duration remaining() {
        while (isHeld()) {
            Duration least = leastOfParts();
            if (!least.isZero()) {
                return least;
            }
        }
        return Duration.ZERO;
    }

    /** Takes no lock, and ends nothing. */
    Duration leastOfParts() {
        return parts().stream()
                .map(Lease::remaining)
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    @Override
    public void requireHeld(Duration minRemaining) {
        Duration remaining = remaining();
        LossReason reason = end;
        if (reason != null) {
            throw new LeaseLostException(fence, reason, explanation());
        } else if (remaining.compareTo(minRemaining) < 0) {
            throw new LeaseLostException(fence, remaining, minRemaining);
        }
    }

    @Override
    public void holdAtMostFor(Duration fromNow) {
        change(part -> part.holdAtMostFor(fromNow));
    }

    @Override
    public void holdAtLeastFor(Duration fromNow) {
        change(part -> part.holdAtLeastFor(fromNow));
    }

    private void change(Consumer<Lease> action) {
        requireHeld(Duration.ZERO);
        for (Lease part : parts()) {
            try {
                action.accept(part);
            } catch (LeaseLostException e) {
                requireHeld(Duration.ZERO); // unless the part is no longer needed
            }
        }
    }

    @Override
    public CompletionStage<LossReason> ended() {
        if (!followsParts.getAndSet(true)) {
            // The parts' events may wait behind a slow listener. This also keeps the lease reachable.
            for (Lease part : parts()) {
                CompletionStage<Boolean> unused = part.ended().thenApply(reason -> settle());
            }
        }
        return ended.ask().minimalCompletionStage();
    }

    @Override
    public void abandon() {
        parts().forEach(part -> Abandonable.abandon(part));
    }

    @Override
    public boolean isLeft() {
        return parts().stream().anyMatch(part -> part instanceof ThreadBound known && known.isLeft());
    }

    @Override
    public void bindTo(@Nullable Thread worker) {
        parts().forEach(part -> ThreadBound.bind(part, worker));
    }

    @Override
    public boolean isBoundTo(Thread thread) {
        return inNew instanceof ThreadBound known && known.isBoundTo(thread);
    }

    /** Returns whether the lease was held until now. */
    boolean resign() {
        if (!isHeld()) {
            return false;
        }
        synchronized (this) {
            if (end != null) {
                return false;
            }
            end = LossReason.RESIGNED;
        }
        announce(LossReason.RESIGNED);
        return true;
    }

    /** What gives one part up. */
    private interface Exit {
        void from(Lease part) throws InterruptedException;
    }

    /** The old part comes first, so that whoever gets the key in the new store finds it free there. */
    private void leave(Exit exit) throws InterruptedException {
        Lease old = inOld;
        try {
            if (old != null) {
                leave(stores.old(), old, exit);
            }
        } catch (InterruptedException e) {
            CompletableFuture<Void> unused = inNew.releaseAsync();
            throw e;
        } catch (RuntimeException e) {
            if (!stores.hasBegunToSwitch() || !(e instanceof LeaseLostException || stores.isSwitched())) {
                inNew.close();
                throw e;
            }
        }
        leave(stores.next, inNew, exit);
    }

    private static void leave(Store store, Lease part, Exit exit) throws InterruptedException {
        try {
            exit.from(part);
        } catch (LeaseException e) {
            throw store.named(e);
        }
    }

    @Override
    public void release() throws InterruptedException {
        boolean unused = resign();
        leave(Lease::release);
    }

    @Override
    public CompletableFuture<Void> releaseAsync() {
        boolean unused = resign();
        Lease old = inOld;
        if (old == null) {
            return inNew.releaseAsync();
        }
        CompletableFuture<Void> ofOld = old.releaseAsync();
        return ofOld.exceptionally(error -> null)
                .thenCompose(done -> inNew.releaseAsync())
                .thenCompose(done -> stores.isSwitched() ? CompletableFuture.<Void>completedFuture(null) : ofOld)
                .copy();
    }

    @Override
    public void handOver(HolderId successor) throws InterruptedException {
        if (!resign()) {
            requireHeld(Duration.ZERO);
        }
        leave(part -> part.handOver(successor));
    }

    @Override
    public void close() {
        boolean unused = resign();
        parts().forEach(Lease::close);
    }

    @Override
    public void closeWithoutWrites() {
        boolean unused = resign();
        parts().forEach(part -> KeptUntilCommit.closeWithoutWrites(part));
    }

    @Override
    public CompletableFuture<Void> keyFreed() {
        return KeptUntilCommit.keyFreed(inNew);
    }

    @Override
    public String toString() {
        return "lease " + fence + ", " + state();
    }
}
