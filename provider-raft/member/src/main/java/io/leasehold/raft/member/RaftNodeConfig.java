package io.leasehold.raft.member;

import io.leasehold.Durations;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.Tls;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.internal.base.MemberSettings;
import io.leasehold.raft.member.internal.base.Role;
import io.leasehold.raft.member.internal.base.SettingsFile;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * How one member of a group runs. Immutable and checked: {@link #of} refuses what is unknown, malformed or contradictory before anything
 * is opened. The same names serve in a file ({@code name=value} lines), in the environment ({@code LEASEHOLD_RAFT_} and the name in
 * capitals, with underscores for hyphens) and in a URI ({@code raft-member:?name=value}).
 */
public final class RaftNodeConfig {

    /** The environment variable that names a file with settings; variables for single settings win over it. */
    public static final String FILE_VARIABLE = "LEASEHOLD_RAFT_CONFIG";

    static final Setting<String> ID = Setting.text("id", "", "The id of this member among the peers.");
    static final Setting<String> PEERS = Setting.text(
            "peers",
            "",
            "All members that found the group, as id=host:port, separated by commas; for a member that joins, itself and members that run.");
    static final Setting<String> GROUP =
            Setting.text("group", "leasehold", "The name of the group; members of another one are refused.");
    static final Setting<String> DIRECTORY =
            Setting.text("directory", "", "Where this member keeps its log and snapshots; used by no other process.");
    static final Setting<String> LISTEN = Setting.text(
            "listen", "", "Where this member listens, as host:port, if not at the address that its peers use.");
    static final Setting<Start> START = Setting.choice(
            "start",
            Start.FOUND,
            "Whether this member founds the group together with its peers, or joins one that runs.");
    static final Setting<Duration> ELECTION_TIMEOUT = Setting.duration(
            "election-timeout",
            Duration.ofMillis(500),
            "After how long without its leader a member calls an election, at least; at most twice that.");
    static final Setting<Duration> LONGEST_PAUSE = Setting.duration(
            "longest-pause",
            Duration.ofMinutes(5),
            "After a longer pause of its JVM a member gives up all that it knew of the group, and starts its consensus anew.");
    static final Setting<Duration> SMALLEST_TTL = Setting.duration(
            "smallest-ttl", Duration.ofSeconds(2), "The shortest ttl granted; longer than an election takes.");
    static final Setting<Integer> SNAPSHOT_EVERY =
            Setting.count("snapshot-every", 20_000, "After how many log entries a snapshot is written.");
    static final Setting<Duration> SNAPSHOT_INTERVAL = Setting.duration(
            "snapshot-interval",
            Duration.ofMinutes(10),
            "After how long a snapshot is written even if fewer entries came, unless none did.");
    static final Setting<Integer> RETAINED_ENTRIES = Setting.count(
            "retained-entries",
            5_000,
            "How many log entries before a snapshot are kept, so that a member that was away does not need the snapshot.");
    static final Setting<String> HEALTH = Setting.text(
            "health", "", "Where the health pages and /metrics listen over HTTP, as host:port. Empty for none.");

    static final Setting<String> SECRETS = Setting.text(
            "secrets-file",
            "",
            "A file with lines role=secret, for groups without TLS. The roles are reader, client, operator and member.");
    static final Setting<Protection> UNPROTECTED = Setting.choice(
            "unprotected",
            Protection.REFUSED,
            "Whether this member may listen beyond this machine without TLS and without secrets.");

    private static final List<Setting<?>> ALL = List.of(
            ID,
            PEERS,
            DIRECTORY,
            GROUP,
            START,
            LISTEN,
            SECRETS,
            UNPROTECTED,
            HEALTH,
            SMALLEST_TTL,
            ELECTION_TIMEOUT,
            LONGEST_PAUSE,
            SNAPSHOT_EVERY,
            SNAPSHOT_INTERVAL,
            RETAINED_ENTRIES,
            Tls.MODE,
            Tls.CA,
            Tls.CERT,
            Tls.KEY);

    private final ProviderSettings settings;
    private final List<RaftMember> peers;
    private final RaftMember self;
    private final Optional<Tls> tls;

    /** How a member with an empty directory begins: it founds the group together with all its peers, or waits to be added to one that runs. */
    public enum Start {
        FOUND,
        JOIN
    }

    /** Whether a member starts if everybody who reaches it may do anything. */
    public enum Protection {
        REFUSED,
        ALLOWED
    }

    RaftNodeConfig(ProviderSettings settings) {
        for (String unknown : new TreeSet<>(settings.others(ALL).keySet())) {
            throw new IllegalArgumentException("there is no setting '" + unknown + "' of a member; known are "
                    + ALL.stream().map(Setting::name).sorted().collect(Collectors.joining(", ")));
        }
        this.settings = settings;
        this.peers = RaftMember.parseAll(required(PEERS));
        String id = required(ID);
        this.self = peers.stream()
                .filter(peer -> peer.id().equals(id))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("member '" + id + "' is not among the peers "
                        + peers.stream().map(RaftMember::id).toList()));
        this.tls = Tls.of(settings);
        requireRelations();
    }

    private String required(Setting<String> setting) {
        String value = get(setting);
        if (value.isEmpty()) {
            throw new IllegalArgumentException("setting '" + setting.name() + "' is missing: " + setting.description());
        }
        return value;
    }

    private void requireRelations() {
        required(DIRECTORY);
        if (peers.stream().map(RaftMember::id).distinct().count() < peers.size()) {
            throw new IllegalArgumentException("setting 'peers' names a member twice");
        }
        Duration election = get(ELECTION_TIMEOUT);
        requireAtLeast(ELECTION_TIMEOUT, Duration.ofMillis(100), "the least");
        requireAtLeast(SMALLEST_TTL, election.multipliedBy(2), "twice election-timeout");
        requireAtLeast(
                LONGEST_PAUSE,
                election.multipliedBy(MemberSettings.STEP_DOWN_AFTER),
                MemberSettings.STEP_DOWN_AFTER + " times election-timeout");
        requireAtLeast(SNAPSHOT_INTERVAL, Duration.ofSeconds(1), "the least");
        if (get(SNAPSHOT_EVERY) < 100) {
            throw new IllegalArgumentException(
                    "setting 'snapshot-every' is " + get(SNAPSHOT_EVERY) + "; the minimum is 100");
        }
        if (get(RETAINED_ENTRIES) > get(SNAPSHOT_EVERY)) {
            throw new IllegalArgumentException("setting 'retained-entries' is " + get(RETAINED_ENTRIES)
                    + "; it must not be above 'snapshot-every', " + get(SNAPSHOT_EVERY));
        }
        health();
        secrets().ifPresent(Role::read);
        for (Setting<String> file : List.of(Tls.CA, Tls.CERT, Tls.KEY)) {
            if (tls.isPresent() && get(file).isEmpty()) {
                throw new IllegalArgumentException(
                        "setting '" + file.name() + "' is missing; with tls=on members and clients"
                                + " authenticate each other by 'tls-ca', 'tls-cert' and 'tls-key'");
            }
        }
        InetSocketAddress address = listen();
        if (tls.isEmpty()
                && secrets().isEmpty()
                && get(UNPROTECTED) == Protection.REFUSED
                && address.getAddress() != null
                && !address.getAddress().isLoopbackAddress()) {
            throw new IllegalArgumentException("member '" + self.id() + "' would listen at " + address
                    + ", where anybody may do anything; needed: 'tls', 'secrets-file', or 'unprotected=allowed'");
        }
    }

    private void requireAtLeast(Setting<Duration> setting, Duration least, String why) {
        if (get(setting).compareTo(least) < 0) {
            throw new IllegalArgumentException("setting '" + setting.name() + "' is " + Durations.text(get(setting))
                    + "; it must not be below " + why + ", " + Durations.text(least));
        }
    }

    /**
     * Checks settings.
     *
     * @param values by name
     * @throws IllegalArgumentException naming the setting, its value and what is needed, or the unknown setting with the known ones
     */
    public static RaftNodeConfig of(Map<String, String> values) {
        ProviderSettings.Builder settings = ProviderSettings.of("raft-member");
        values.forEach(settings::set);
        return new RaftNodeConfig(settings.build());
    }

    /**
     * Reads a file of {@code name=value} lines, in UTF-8. Lines that begin with # explain.
     *
     * @throws IllegalArgumentException as {@link #of}
     * @throws UncheckedIOException if it cannot be read
     */
    public static RaftNodeConfig fromFile(Path file) {
        return fromEnvironment(Map.of(FILE_VARIABLE, file.toString()), Map.of());
    }

    /** Reads names and values from a file, or throws an {@link UncheckedIOException} with this message. */
    static Map<String, String> read(Path file, String failure) {
        SettingsFile settings = SettingsFile.read(file, failure);
        Map<String, String> values = new LinkedHashMap<>();
        settings.values().forEach((name, value) -> {
            if (ALL.stream().noneMatch(known -> known.name().equals(name)) && !settings.isPlainName(name)) {
                throw new IllegalArgumentException(
                        "file " + file + " has a line that is no setting; each line needs the form name=value");
            }
            // members compare the name of their group with the one that they have stored
            values.put(name, name.equals(GROUP.name()) ? value : SettingsFile.bare(value));
        });
        return values;
    }

    /**
     * Reads the environment, and the file that {@value #FILE_VARIABLE} names.
     *
     * @param environment such as {@link System#getenv()}
     * @param replaced settings that win over all others
     * @throws IllegalArgumentException as {@link #of}
     * @throws UncheckedIOException if the file cannot be read
     */
    public static RaftNodeConfig fromEnvironment(Map<String, String> environment, Map<String, String> replaced) {
        String file = environment.get(FILE_VARIABLE);
        Map<String, String> values =
                file == null ? new LinkedHashMap<>() : read(Path.of(file), "configuration " + file + " cannot be read");
        for (Setting<?> setting : ALL) {
            String variable = setting.name().toUpperCase(Locale.ROOT).replace('-', '_');
            String value = environment.get("LEASEHOLD_RAFT_" + variable);
            if (value != null) {
                // a file of variables with CRLF leaves a CR, which may be in the name of an existing directory
                boolean exists = setting.equals(DIRECTORY) && Files.exists(Path.of(value, "member"));
                values.put(setting.name(), exists ? value : value.strip());
            }
        }
        values.putAll(replaced);
        if (!replaced.containsKey(GROUP.name())) {
            values.computeIfPresent(
                    GROUP.name(),
                    (name, typed) ->
                            GroupName.asMeant(typed, Path.of(values.getOrDefault(DIRECTORY.name(), ""), "member")));
        }
        return of(values);
    }

    /** Every setting, for documentation, in the order of their importance. */
    public static List<Setting<?>> settings() {
        return ALL;
    }

    <T> T get(Setting<T> setting) {
        return settings.get(setting);
    }

    /** This member, one of {@link #peers()}. */
    public RaftMember self() {
        return self;
    }

    /** The members that found the group, or that a joining member may ask, with this one. */
    public List<RaftMember> peers() {
        return peers;
    }

    /** Where this member listens. */
    private InetSocketAddress listen() {
        return get(LISTEN).isEmpty() ? new InetSocketAddress(self.host(), self.port()) : address(LISTEN);
    }

    /** Where the health pages listen, if anywhere. */
    Optional<InetSocketAddress> health() {
        return get(HEALTH).isEmpty() ? Optional.empty() : Optional.of(address(HEALTH));
    }

    private InetSocketAddress address(Setting<String> setting) {
        String text = get(setting);
        if (!text.matches("\\S+:[0-9]{1,5}")) {
            throw new IllegalArgumentException("setting '" + setting.name() + "' is '" + text + "'; needed: host:port");
        }
        int colon = text.lastIndexOf(':');
        return new InetSocketAddress(text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
    }

    Path directory() {
        return Path.of(get(DIRECTORY));
    }

    private Optional<Path> secrets() {
        return Optional.of(get(SECRETS)).filter(file -> !file.isEmpty()).map(Path::of);
    }

    /** Returns the values that the internal packages need. */
    MemberSettings memberSettings() {
        return new MemberSettings(
                self,
                peers,
                get(START) == Start.FOUND ? peers : List.of(),
                get(GROUP),
                directory(),
                this::listen,
                tls,
                secrets(),
                get(ELECTION_TIMEOUT),
                get(LONGEST_PAUSE),
                get(SNAPSHOT_EVERY),
                get(SNAPSHOT_INTERVAL),
                get(RETAINED_ENTRIES));
    }

    /** The member and its group, for people. */
    @Override
    public String toString() {
        return "member " + self + " of group '" + get(GROUP) + "' in " + get(DIRECTORY);
    }
}
