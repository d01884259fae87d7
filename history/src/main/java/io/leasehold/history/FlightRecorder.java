package io.leasehold.history;

import io.leasehold.HolderId;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseEvent.Refused.Outcome;
import io.leasehold.LeaseListener;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Records what the clients of this process see, in production. {@code leasehold check --slack 100ms FILE...} checks the files of all processes
 * together later. Give the recorder to a client as its listener, and close it after the client.
 *
 * <p>Each recorder writes one new file, {@code SOURCE.jsonl}. The source is host, pid and a random part. The operating system has
 * every line before {@link #onEvent} returns, except that of a confirmed heartbeat. So a killed process lacks at most its last
 * heartbeats. A host that loses power also lacks what the system had not written yet. At its limit the recording ends, the log says
 * so, and the checker treats the file as cut off there. No error of the file ever reaches the client.
 */
public final class FlightRecorder implements LeaseListener, AutoCloseable {

    /** The default limit of a file, in bytes: enough for some weeks of a handful of leases. */
    public static final long MAX_BYTES = 256L << 20;

    private final Path file;
    private final HistoryRecorder recorder;
    private final Actor actor;

    private FlightRecorder(Path file, HistoryRecorder recorder, Actor actor) {
        this.file = file;
        this.recorder = recorder;
        this.actor = actor;
    }

    /** As {@link #inDirectory(Path, long)}, with a limit of {@value #MAX_BYTES} bytes. */
    public static FlightRecorder inDirectory(Path directory) throws IOException {
        return inDirectory(directory, MAX_BYTES);
    }

    /**
     * Records into a new file of this directory, which it creates if necessary. The clients must use the machine's own clock.
     *
     * @param maxBytes the limit of the file
     * @throws IOException if the file cannot be created
     */
    public static FlightRecorder inDirectory(Path directory, long maxBytes) throws IOException {
        String source = HolderId.random().text();
        Path file = Files.createDirectories(directory).resolve(source + ".jsonl");
        HistoryRecorder recorder = HistoryRecorder.toFile(file, source, LeaseClock.system(), maxBytes);
        return new FlightRecorder(file, recorder, new Actor(source, "client"));
    }

    /** Makes a listener that writes to any recorder, for tests and simulations. The recorder must have the client's clock. */
    public static LeaseListener to(HistoryRecorder recorder, Actor actor) {
        return event -> recorder.record(actor, entry(event), event.nanoTime());
    }

    private static Entry entry(LeaseEvent event) {
        return switch (event) {
            case LeaseEvent.AttemptSent sent -> new Entry.AcquireCalled(sent.key(), sent.leaseId(), sent.term());
            case LeaseEvent.Granted granted -> new Entry.Granted(granted.fence(), granted.validUntil());
            case LeaseEvent.Refused refused -> {
                Kind kind = refused.outcome() == Outcome.UNKNOWN ? Kind.INFO : Kind.FAIL;
                String outcome =
                        refused.outcome().name().toLowerCase(Locale.ROOT).replace('_', '-');
                yield new Entry.NotGranted(refused.key(), refused.leaseId(), kind, outcome, refused.detail());
            }
            case LeaseEvent.Extended extended -> {
                long called = extended.nanoTime() - extended.took().toNanos();
                yield new Entry.Extended(extended.fence(), called, extended.validUntil());
            }
            case LeaseEvent.BeatMissed missed -> {
                String cause = missed.cause().map(Throwable::toString).orElse("no answer");
                yield new Entry.HeartbeatFailed(missed.fence(), Kind.INFO, cause);
            }
            case LeaseEvent.Lost lost -> new Entry.Lost(lost.fence(), lost.reason());
            case LeaseEvent.Released released -> new Entry.ReleaseCalled(released.fence());
            case LeaseEvent.ReleaseAnswered answered -> {
                Kind kind = switch (answered.outcome()) {
                    case "released" -> Kind.OK;
                    case "not held" -> Kind.FAIL;
                    default -> Kind.INFO;
                };
                long called = answered.nanoTime() - answered.took().toNanos();
                yield new Entry.ReleaseAnswered(answered.key(), answered.leaseId(), called, kind, answered.outcome());
            }
            case LeaseEvent.CapabilityWithdrawn withdrawn ->
                new Entry.Remark("withdrawn: " + withdrawn.capability() + ": " + withdrawn.reason());
            default -> new Entry.Remark(event.toString());
        };
    }

    /** {@return the file that it writes} */
    public Path file() {
        return file;
    }

    @Override
    public void onEvent(LeaseEvent event) {
        recorder.record(actor, entry(event), event.nanoTime());
    }

    /** Ends the recording. Later events are dropped. May be repeated. */
    @Override
    public void close() {
        recorder.close();
    }
}
