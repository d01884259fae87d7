package io.leasehold.recordstore;

import io.leasehold.FencingToken;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.spi.CleanupProgress;
import io.leasehold.spi.LeaseRules.Transition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Makes sure that keys may be forgotten: the record of the cleanup gets at least their generation, so that they begin above it if they are used again.
 * Answers that record. A cleanup that holds it meanwhile keeps its lease, because it sends no heartbeats and releases by its lease id.
 */
final class FloorCall extends CasLoop<LeaseRecord> {

    private final List<FencingToken> keys;
    private final long raisedTo;
    private final boolean writesAnyway;

    /**
     * Prepares the call.
     *
     * @param keys the term and the generation of each. Those above the store's lowest term are not forgotten, and do not count
     * @param raisedTo the generation to write if the present one does not suffice; at least that of each key
     * @param writesAnyway whether the version has to change, which stops a first grant that is still under way
     */
    FloorCall(Protocol protocol, List<FencingToken> keys, long raisedTo, boolean writesAnyway, Duration timeout) {
        super(protocol, "sweep", LeaseAdmin.CLEANUP, timeout);
        this.keys = keys;
        this.raisedTo = raisedTo;
        this.writesAnyway = writesAnyway;
    }

    @Override
    Transition<LeaseRecord> decide(Found found) {
        LeaseRecord record = found.record();
        List<FencingToken> forgotten =
                keys.stream().filter(last -> last.term() <= record.term()).toList();
        boolean forgetsTerms = forgotten.stream().anyMatch(last -> last.term() > 1);
        if (!writesAnyway
                && forgotten.stream().allMatch(last -> last.generation() <= record.generation())
                && (!forgetsTerms || CleanupProgress.hasForgottenTerms(record))) {
            return new Transition<>(Optional.empty(), record);
        }
        Life life = store.life(key);
        LeaseRecord raised = record.toBuilder()
                .generation(Math.max(raisedTo, Math.max(record.generation() + 1, life.leastGeneration(record))))
                .holder(record.holder().orElse(Cleanup.HOLDER))
                .attributes(
                        forgetsTerms ? CleanupProgress.withForgottenTerms(record.attributes()) : record.attributes())
                .build();
        LeaseRecord signed = protocol.inThisLife(record, raised, life);
        return new Transition<>(Optional.of(signed), signed);
    }
}
