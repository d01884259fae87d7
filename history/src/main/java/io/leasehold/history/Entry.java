package io.leasehold.history;

import io.leasehold.Fence;
import io.leasehold.LeaseId;
import io.leasehold.LossReason;
import io.leasehold.internal.Internal;
import java.util.List;

/**
 * One line of a history. The manual's page on the history format says what each field means. {@code at}, {@code called}
 * and {@code validUntil} are readings of the source's monotonic clock, in nanoseconds. An entry with {@code called} is
 * written when the answer comes. It also says when the call was made, so one line is enough where a missing answer
 * proves nothing.
 *
 * @hidden
 */
@Internal
public sealed interface Entry {

    /**
     * An entry about a lease, or about an attempt to get one.
     *
     * @hidden
     */
    interface OfLease {
        String key();

        LeaseId leaseId();
    }

    /**
     * What a client tells about a lease that it was granted.
     *
     * @hidden
     */
    interface OfHolder extends OfLease {
        Fence fence();

        @Override
        default String key() {
            return fence().key();
        }

        @Override
        default LeaseId leaseId() {
            return fence().leaseId();
        }
    }

    /**
     * An attempt to acquire is about to be sent.
     *
     * @hidden
     */
    @Line("acquire invoke")
    record AcquireCalled(String key, LeaseId leaseId, long term) implements Entry, OfLease {}

    /**
     * An attempt was granted. The client believes that it holds the lease, without a heartbeat until {@code validUntil}.
     *
     * @hidden
     */
    @Line("acquire ok")
    record Granted(Fence fence, long validUntil) implements Entry, OfHolder {}

    /**
     * An attempt was not granted, or its answer is not known. After INFO the same attempt may be answered again.
     *
     * @param outcome one word such as {@code held-by-other}, {@code fenced}, {@code token-repeated}
     * @hidden
     */
    @Line({"acquire fail", "acquire info"})
    record NotGranted(String key, LeaseId leaseId, Kind kind, String outcome, String detail)
            implements Entry, OfLease {}

    /**
     * A heartbeat was confirmed.
     *
     * @hidden
     */
    @Line("heartbeat ok")
    record Extended(Fence fence, long called, long validUntil) implements Entry, OfHolder {}

    /**
     * A heartbeat was not confirmed. FAIL means that the back end said no, and INFO that it said nothing.
     *
     * @hidden
     */
    @Line({"heartbeat fail", "heartbeat info"})
    record HeartbeatFailed(Fence fence, Kind kind, String detail) implements Entry {}

    /**
     * The client stopped believing in a lease that it had not given up.
     *
     * @hidden
     */
    @Line("lost note")
    record Lost(Fence fence, LossReason reason) implements Entry, OfHolder {}

    /**
     * The client gave a lease up: it does not believe in it any more, and the request is about to be sent.
     *
     * @hidden
     */
    @Line("release invoke")
    record ReleaseCalled(Fence fence) implements Entry, OfHolder {}

    /**
     * The answer to a release, also of an attempt that was given up. FAIL means that the lease was not held.
     *
     * @hidden
     */
    @Line({"release ok", "release fail", "release info"})
    record ReleaseAnswered(String key, LeaseId leaseId, long called, Kind kind, String detail)
            implements Entry, OfLease {}

    /**
     * A caller began to wait for a key. The number of the operation is unique in its client.
     *
     * @hidden
     */
    @Line("wait invoke")
    record WaitCalled(String key, long operation) implements Entry {}

    /**
     * A wait ended: OK with a lease, FAIL without.
     *
     * @hidden
     */
    @Line({"wait ok", "wait fail"})
    record WaitEnded(String key, long operation, Kind kind, String detail) implements Entry {}

    /**
     * A term was published for a key.
     *
     * @hidden
     */
    @Line({"publish-term ok", "publish-term fail", "publish-term info"})
    record TermPublished(String key, long called, Kind kind, long term) implements Entry {}

    /**
     * The record was read, linearizably; other reads are not recorded. The term is 0 if the key was never used.
     *
     * @hidden
     */
    @Line("inspect ok")
    record Inspected(String key, long called, long term) implements Entry {}

    /**
     * A gate let a fence pass. The resource writes it inside the gate's lock, before the write runs.
     *
     * @hidden
     */
    @Line("gate ok")
    record GatePassed(String gate, Fence fence) implements Entry {}

    /**
     * A gate refused a fence, because it had seen a higher one. The resource writes it.
     *
     * @hidden
     */
    @Line("gate fail")
    record GateRefused(String gate, Fence fence, Fence highest) implements Entry {}

    /**
     * A write of a fenced register is about to be made: it appends its name, which is unique, to the register's list.
     *
     * @hidden
     */
    @Line("write invoke")
    record WriteCalled(String register, String write, Fence fence) implements Entry {}

    /**
     * The answer to a write: OK if it is acknowledged, FAIL if it is refused, INFO if nothing is known.
     *
     * @hidden
     */
    @Line({"write ok", "write fail", "write info"})
    record WriteAnswered(String register, String write, Kind kind) implements Entry {}

    /**
     * The final content of a register, first write to last, read when nobody writes any more.
     *
     * @hidden
     */
    @Line("register ok")
    record RegisterRead(String register, List<String> writes) implements Entry {}

    /**
     * A fault of a sort such as {@code pause}, {@code kill9} or {@code cut} will be injected. Its id is unique in the history.
     *
     * @hidden
     */
    @Line("fault-plan note")
    record FaultPlanned(String fault, String what) implements Entry {}

    /**
     * A fault was injected.
     *
     * @param proof what shows that it took place (process state T, refused connections); empty if nothing does
     * @hidden
     */
    @Line("fault-begin note")
    record FaultBegun(String fault, String what, String target, String proof) implements Entry {}

    /**
     * A fault is over. The proof is empty unless only the end of the fault can show that it took place.
     *
     * @hidden
     */
    @Line("fault-end note")
    record FaultEnded(String fault, String proof) implements Entry {}

    /**
     * A process died or was killed: its beliefs end here, and nothing it had called is answered.
     *
     * @hidden
     */
    @Line("process-end note")
    record ProcessEnded(String target) implements Entry {}

    /**
     * The run is over, everything was closed, and the back end was searched for what is left.
     *
     * @hidden
     */
    @Line("audit note")
    record Audited(List<String> left) implements Entry {}

    /**
     * Something for people.
     *
     * @hidden
     */
    @Line("remark note")
    record Remark(String text) implements Entry {}

    /**
     * The recorder was closed; a source without this line lacks its end.
     *
     * @hidden
     */
    @Line("recording-end note")
    record RecordingEnded() implements Entry {}
}
