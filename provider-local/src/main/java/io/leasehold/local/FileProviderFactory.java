package io.leasehold.local;

import io.leasehold.Capability;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.Internal;
import io.leasehold.local.FileRecordStore.Durability;
import io.leasehold.local.LeaseDirectory.Disk;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider.HolderWitness;
import io.leasehold.recordstore.RecordStoreProvider.Observations;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * Leases among all processes of one host: {@code file:///var/lib/app/leases}, a directory on a local file system that is
 * created if it does not exist. Every process that contends for a key opens the same directory.
 *
 * <p>A lease outlives the process that holds it until its ttl has passed, unless the process is provably gone. A key takes one
 * small file, and an empty one to lock, until it is forgotten.
 *
 * <p>Not for network file systems, two hosts, or copies of the directory.
 *
 * @hidden
 */
@Internal
public final class FileProviderFactory extends RecordStoreFactory {

    private static final Setting<FileSystems> FILESYSTEM = Setting.choice(
            "filesystem",
            FileSystems.LOCAL,
            "Whether the directory must be on a file system known to be local, or may be on any.");
    private static final Setting<Durability> DURABILITY = Setting.choice(
            "durability",
            Durability.POWER_LOSS,
            "What acknowledged grants survive. With restart, only a key's first write is forced to the disk: faster, but after a loss of"
                    + " power a token can be given twice.");
    private static final Setting<Integer> COMPANION = Setting.count(
            "companion",
            0,
            "The pid of a session leader; an instant takeover waits until its whole session is gone, too. 0 for none.");
    private static final Setting<String> OBSERVATIONS = Setting.text(
            "observations",
            "",
            "A directory where this user's processes remember what they saw of other holders, so that one which tries once and ends"
                    + " takes over when the next ones have seen the ttl pass. Empty for none.");

    /**
     * A waiter looks at each change of the file, beats included: from the last beat it sees it counts the ttl of a holder that
     * cannot be proved dead. Beats come five times per ttl, the next waiter also looks between them in case a hint was lost, and each look
     * is the read of a small local file.
     */
    private static final int LOOKS_PER_TTL = 12;

    private static final WaitBound SECOND = WaitBound.of(Duration.ofSeconds(1));

    private static final StoreFeatures FEATURES = StoreFeatures.builder()
            .maxConcurrentRequests(32)
            .capabilities(
                    Capability.SURVIVES_RESTART,
                    Capability.SURVIVES_POWER_LOSS,
                    Capability.PUSH_WATCH,
                    Capability.FORGETS_KEYS,
                    Capability.INSTANT_TAKEOVER)
            .minimumTtl(Duration.ofMillis(200))
            .waiting(SECOND, SECOND, LOOKS_PER_TTL)
            .repeatAfter(error -> false) // a missing right or a full disk does not pass within a call
            .build();

    private static final Set<String> IN_MEMORY_TYPES = Set.of("tmpfs", "ramfs");
    private static final Set<String> LOCAL_TYPES =
            Set.of("ext2 ext3 ext4 xfs btrfs zfs f2fs bcachefs jfs tmpfs ramfs overlay apfs hfs hfs+ ufs ntfs refs"
                    .split(" "));
    private static final int OBSERVED_KEYS = 65_536;
    private static final Duration LEFT_BEHIND = Duration.ofHours(1);

    private final Disk disk;
    private final ProcessTable processes;

    /** Which file systems a directory may be on. */
    enum FileSystems {
        LOCAL,
        ANY
    }

    /** For {@link java.util.ServiceLoader}. */
    public FileProviderFactory() {
        this(Disk.REAL, new ProcessTable(Path.of("/proc")));
    }

    /** Tests put something else in the place of the machine. */
    FileProviderFactory(Disk disk, ProcessTable processes) {
        super("file", FEATURES);
        this.disk = disk;
        this.processes = processes;
    }

    @Override
    public String description() {
        return "All processes of one host, over a directory on a local disk; needs no server.";
    }

    @Override
    public List<Setting<?>> settings() {
        return List.of(FILESYSTEM, DURABILITY, COMPANION, OBSERVATIONS);
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) {
        BiConsumer<Capability, String> missing = context::withdrawn;
        LeaseDirectory directory = directory(path(settings), settings.get(FILESYSTEM), missing);
        if (settings.get(DURABILITY) == Durability.RESTART) {
            missing.accept(
                    Capability.SURVIVES_POWER_LOSS, "with durability=restart, grants are not forced to the disk");
        }
        HolderWitness witness = processes.witness(
                settings.get(COMPANION), reason -> missing.accept(Capability.INSTANT_TAKEOVER, reason));
        Observations observations = observations(settings, context);
        FileRecordStore store = new FileRecordStore(
                directory, settings.get(DURABILITY), witness, reason -> missing.accept(Capability.PUSH_WATCH, reason));
        store.sweep(Instant.ofEpochMilli(context.clock().wallMillis()).minus(LEFT_BEHIND));
        store.observeWith(observations);
        return store;
    }

    private static Path path(ProviderSettings settings) {
        String text = settings.path().matches("/[A-Za-z]:.*") ? settings.path().substring(1) : settings.path();
        boolean named = settings.hosts().isEmpty() && settings.userInfo().isEmpty() && !text.isEmpty();
        if (!named || !Path.of(text).isAbsolute()) {
            throw new IllegalArgumentException("'" + settings
                    + "' is not the absolute path of a directory; it needs the form file:///var/lib/app/leases,"
                    + " or on Windows file:///C:/leases");
        }
        Path path = Path.of(text);
        requireNoTwin(path);
        settings.checkComment(() -> Files.isDirectory(path));
        return path;
    }

    /** Refuses a new directory beside one whose name also has a space or a line end from its URI, because the tokens would start again. */
    private static void requireNoTwin(Path path) {
        for (Path part = path; part != null && !Files.exists(part); part = part.getParent()) {
            for (String end : List.of("\r", " ", "\n", "\r\n")) {
                File twin = new File(part + end, part.relativize(path).toString());
                if (twin.isDirectory()) {
                    throw new IllegalArgumentException(
                            "directory " + part + " does not exist, but one with a space or a"
                                    + " line end behind that name does, and its tokens would start again; stop its users and rename it");
                }
            }
        }
    }

    private LeaseDirectory directory(Path path, FileSystems allowed, BiConsumer<Capability, String> missing) {
        try {
            requireFileSystem(path, allowed, missing);
            LeaseDirectory directory = LeaseDirectory.open(path, disk);
            if (!directory.isForcible()) {
                missing.accept(Capability.SURVIVES_POWER_LOSS, "this platform cannot force a directory to the disk");
            }
            return directory;
        } catch (IOException e) {
            throw new LeaseUnavailableException("directory " + path + " cannot be used for leases: " + e, e);
        }
    }

    /** Asks about the nearest path that exists, so that nothing is created on a file system that is refused. */
    private void requireFileSystem(Path path, FileSystems allowed, BiConsumer<Capability, String> missing)
            throws IOException {
        Path existing = path;
        while (Files.notExists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        String type = disk.type(existing);
        boolean known = LOCAL_TYPES.contains(type.toLowerCase(Locale.ROOT));
        if (!known && allowed == FileSystems.LOCAL) {
            throw new UnsafeBackendException(
                    "file system of " + path,
                    type,
                    "a local one (" + String.join(", ", new TreeSet<>(LOCAL_TYPES))
                            + "), or the setting filesystem=any if its locks and renames are known to work");
        }
        if (!known || IN_MEMORY_TYPES.contains(type)) {
            missing.accept(
                    Capability.SURVIVES_POWER_LOSS,
                    "file system " + type + " of " + path
                            + (known ? " is in memory" : " is not known to keep what was forced"));
        }
    }

    private Observations observations(ProviderSettings settings, ProviderContext context) {
        Observations inMemory = Observations.inMemory(context.clock(), OBSERVED_KEYS);
        String directory = settings.get(OBSERVATIONS);
        if (directory.isEmpty()) {
            return inMemory;
        }
        if (!Path.of(directory).isAbsolute()) {
            throw new IllegalArgumentException(
                    "setting 'observations' is '" + directory + "'; it needs the absolute path of a directory");
        }
        Optional<FileObservations> lasting = FileObservations.in(Path.of(directory), context.clock(), processes);
        return lasting.isEmpty()
                ? inMemory
                : (key, mark, age) -> { // neither of the two is ever too long
                    Duration here = inMemory.unchangedFor(key, mark, age);
                    Duration before = lasting.get().unchangedFor(key, mark, age);
                    return here.compareTo(before) > 0 ? here : before;
                };
    }
}
