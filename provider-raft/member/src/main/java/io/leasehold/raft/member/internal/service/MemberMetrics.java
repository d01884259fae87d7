package io.leasehold.raft.member.internal.service;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.leasehold.raft.member.RaftLeader;
import io.leasehold.raft.member.internal.base.MemberSettings;
import io.leasehold.raft.member.internal.consensus.Consensus;
import io.leasehold.raft.member.internal.storage.RecordTable;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Event;
import io.leasehold.raft.protocol.MemberGrpc;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.core.metrics.Info;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.Unit;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the Prometheus metrics of a member for the page {@code /metrics}. Most values are read when the page is requested. Only requests,
 * connections, expiries and changes of the leader are counted all the time. No metric shows keys or holders.
 */
public final class MemberMetrics {

    private static final Logger LOG = LoggerFactory.getLogger(MemberMetrics.class);
    private static final String PREFIX = "leasehold_raft_";
    private static final Context.Key<Request> REQUEST = Context.key("leasehold-request");

    /** A watch lasts as long as its client, so it is left out. So are methods that do not exist. */
    private static final Set<String> MEASURED = MemberGrpc.getServiceDescriptor().getMethods().stream()
            .filter(method -> method.getType().clientSendsOneMessage())
            .map(MethodDescriptor::getFullMethodName)
            .collect(Collectors.toSet());

    /** An application may run several members, so each has a registry of its own. */
    private final PrometheusRegistry registry = new PrometheusRegistry();

    private final PrometheusTextFormatWriter format = PrometheusTextFormatWriter.create();

    private final Histogram requests = Histogram.builder()
            .name(PREFIX + "request_duration_seconds")
            .help("How long this member took for a request, by its kind and its result.")
            .unit(Unit.SECONDS)
            .labelNames("kind", "result")
            .withoutExemplars()
            .classicOnly()
            .classicUpperBounds(0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5)
            .register(registry);

    private final Gauge connections = Gauge.builder()
            .name(PREFIX + "connections")
            .help("Open connections of clients, operators and other members.")
            .register(registry);

    private final Counter leaderChanges = Counter.builder()
            .name(PREFIX + "leader_changes_total")
            .help("How often this member saw a new leader.")
            .withoutExemplars()
            .register(registry);

    public MemberMetrics(
            MemberSettings settings,
            HealthServer.Status health,
            Consensus consensus,
            RecordTable table,
            Watches watches) {
        Info.builder()
                .name(PREFIX + "info")
                .help("The version of this member, its id and its group.")
                .labelNames("version", "member", "group")
                .register(registry)
                .addLabelValues(version(), settings.self().id(), settings.group());
        Counter expiries = Counter.builder()
                .name(PREFIX + "expiries_total")
                .help("Leases and other records whose time ended without another heartbeat.")
                .withoutExemplars()
                .register(registry);
        table.listen(change -> {
            if (change.kind() == Event.Kind.EXPIRED) {
                expiries.inc();
            }
        });
        gauge("live", "1 if this member runs. If it is 0, only a restart helps.", () -> one(health.isLive()));
        gauge("ready", "1 if this member knows the leader and is up to date.", () -> one(health.isReady()));
        gauge("leading", "1 if this member leads.", () -> one(health.isLeading()));
        gauge("keys", "Keys that have a record.", table::size);
        gauge("watches", "Watches of clients on this member.", watches::count);
        gauge("term", "The Raft term.", () -> consensus.division().getInfo().getCurrentTerm());
        gauge("voters", "Members that vote.", () -> consensus.voters().size());
        gauge(
                "committed_index",
                "The newest log entry that this member knows to be on the disks of a majority.",
                () -> consensus.division().getRaftLog().getLastCommittedIndex());
        gauge(
                "applied_index",
                "The newest log entry that this member has applied.",
                () -> consensus.division().getInfo().getLastAppliedIndex());
        gauge("log_size_bytes", "Size of the log on the disk.", () -> logBytes(consensus));
        gauge(
                "disk_free_bytes",
                "Free space on the disk that has this member's data.",
                () -> Files.getFileStore(settings.directory()).getUsableSpace());
        gauge(
                "disk_size_bytes",
                "Size of the disk that has this member's data.",
                () -> Files.getFileStore(settings.directory()).getTotalSpace());
        gauges(
                "certificate_expiry_timestamp_seconds",
                "When the certificate expires that this member shows.",
                page -> settings.certificateExpiry().ifPresent(expiry -> page.call(seconds(expiry))));
        gauge("snapshot_size_bytes", "Size of the newest snapshot.", () -> Files.size(snapshot(consensus)));
        gauge(
                "snapshot_timestamp_seconds",
                "When the newest snapshot was written.",
                () -> seconds(Files.getLastModifiedTime(snapshot(consensus)).toInstant()));
        gauge(
                "snapshot_duration_seconds",
                "How long this member wrote at its newest snapshot.",
                () -> seconds(consensus.state().lastWriteTook()));
        gauges(
                "follower_behind_entries",
                "How many log entries another member lacks. Only the leader knows.",
                page -> consensus.followers().forEach(other -> page.call((double) other.behind(), other.id())),
                "member");
        gauges(
                "follower_silence_seconds",
                "How long ago another member answered. Only the leader knows.",
                page -> consensus.followers().forEach(other -> page.call(seconds(other.silence()), other.id())),
                "member");
        ProcessMetrics.builder().register(registry);
        JvmMemoryMetrics.builder().register(registry);
        JvmGarbageCollectorMetrics.builder().register(registry);
        JvmThreadsMetrics.builder().register(registry);
    }

    /** The version of this build; {@code unknown} if it does not run from a jar. */
    public static String version() {
        return Optional.ofNullable(MemberMetrics.class.getPackage().getImplementationVersion())
                .orElse("unknown");
    }

    private static double logBytes(Consensus consensus) throws IOException {
        File log = consensus.division().getRaftStorage().getStorageDir().getCurrentDir();
        try (Stream<Path> files = Files.list(log.toPath())) {
            return files.map(Path::toFile).mapToLong(File::length).sum();
        }
    }

    private static Path snapshot(Consensus consensus) throws IOException {
        SnapshotInfo newest = consensus.state().getLatestSnapshot();
        if (newest == null) {
            throw new IOException("there is no snapshot yet");
        }
        return newest.getFiles().get(0).getPath();
    }

    private static double one(BooleanSupplier value) {
        return value.getAsBoolean() ? 1 : 0;
    }

    private static double seconds(Instant time) {
        return time.toEpochMilli() / 1e3;
    }

    private static double seconds(Duration duration) {
        return duration.toNanos() / 1e9;
    }

    private interface Value {
        double read() throws IOException;
    }

    private void gauge(String name, String help, Value value) {
        gauges(name, help, page -> page.call(value.read()));
    }

    private interface Values {
        void read(GaugeWithCallback.Callback page) throws IOException;
    }

    /** If the values cannot be read, the page does not have them. */
    private void gauges(String name, String help, Values values, String... labels) {
        GaugeWithCallback.builder()
                .name(PREFIX + name)
                .help(help)
                .labelNames(labels)
                .callback(page -> {
                    try {
                        values.read(page);
                    } catch (IOException e) {
                        LOG.debug("{} cannot be read", name, e);
                    }
                })
                .register(registry);
    }

    /** There is another leader, or none. */
    public void leaderChanged(Optional<RaftLeader> leader) {
        if (leader.isPresent()) {
            leaderChanges.inc();
        }
    }

    public ServerTransportFilter ofConnections() {
        return new ServerTransportFilter() {
            @Override
            public Attributes transportReady(Attributes connection) {
                connections.inc();
                return connection;
            }

            @Override
            public void transportTerminated(@Nullable Attributes connection) {
                if (connection != null) { // null: it ended before it was ready, as without a certificate
                    connections.dec();
                }
            }
        };
    }

    /** Measures each request from its beginning to the end of its answer. */
    public ServerStreamTracer.Factory ofRequests() {
        return new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                return MEASURED.contains(method)
                        ? new Request(method.substring(method.lastIndexOf('/') + 1))
                        : new ServerStreamTracer() {};
            }
        };
    }

    /** One method carries all commands, so it says which one this thread serves. */
    static void serves(Command command) {
        // the alert for slow writes covers first grants too
        Command.KindCase kind = command.hasCreate() ? Command.KindCase.PUT : command.getKindCase();
        REQUEST.get().kind = kind.name();
    }

    /** Measures a message of a stream as one that comes by itself. Call the result with whether it was answered. */
    Consumer<Boolean> beginAppend() {
        Request request = new Request("Consensus");
        return isAnswered -> request.streamClosed(isAnswered ? Status.OK : Status.UNAVAILABLE);
    }

    private final class Request extends ServerStreamTracer {
        private final long start = System.nanoTime();
        private volatile String kind;

        Request(String kind) {
            this.kind = kind;
        }

        @Override
        public Context filterContext(Context context) {
            return context.withValue(REQUEST, this);
        }

        @Override
        public void streamClosed(Status result) {
            requests.labelValues(
                            kind.toLowerCase(Locale.ROOT),
                            result.getCode().name().toLowerCase(Locale.ROOT))
                    .observe((System.nanoTime() - start) / 1e9);
        }
    }

    /** All values, in the text format of Prometheus. */
    public String page() {
        ByteArrayOutputStream page = new ByteArrayOutputStream();
        try {
            format.write(page, registry.scrape());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return page.toString(StandardCharsets.UTF_8);
    }
}
