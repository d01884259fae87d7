package io.leasehold.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.local.FileRecordStore.Durability;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider.HolderWitness;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Reclaim;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.Untested;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A directory of its own per test, in virtual time: expiry is observed on each client's clock. The back end is the file system: it can
 * hang, be unmounted and mounted again, lose what was not forced, and have a clock of its own. What it cannot be is far away: between
 * a provider and a directory there is no network that passes one byte at a time.
 */
final class FileFixture implements LeaseProviderFixture {

    private static final String PROBE = "probe";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration MOMENT = Duration.ofMillis(100);
    private static final Pattern EXPIRY = Pattern.compile("(\"expiresAtMs\":\"?)(-?\\d+)");

    private final KitTime time = KitTime.virtual();
    private final Path leases;
    private final Path proc;
    private final String uri;
    private final CrashingDisk disk;
    private final List<WriteLeaseProvider> opened = new ArrayList<>();

    FileFixture(Path directory) {
        this.leases = directory.resolve("leases");
        this.uri = leases.toUri().toString();
        this.disk = new CrashingDisk(leases);
        this.proc = link(directory.resolve("proc"), Path.of("/proc"));
    }

    private static Path link(Path link, Path target) {
        try {
            Files.createDirectories(link.getParent());
            return Files.createSymbolicLink(link, target);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String name() {
        return "file:";
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        WriteLeaseProvider provider =
                new FileProviderFactory(disk, new ProcessTable(proc)).create(ProviderSettings.parse(uri), context);
        opened.add(provider);
        return impatient(provider);
    }

    /** On a disk that can hang. It keeps no copies for a loss of power, because they take too long for a thousand keys. */
    @Override
    public Optional<RecordStore> store(ProviderContext context) throws IOException {
        LeaseDirectory.Disk hanging = new LeaseDirectory.Disk() {
            @Override
            public void force(Path path, FileChannel channel) throws IOException {
                reading();
                channel.force(true);
            }

            @Override
            public void reading() throws IOException {
                disk.reading();
            }
        };
        return Optional.of(new FileRecordStore(
                LeaseDirectory.open(leases, hanging), Durability.POWER_LOSS, HolderWitness.NONE, reason -> {}));
    }

    /**
     * Calls on a disk that hangs really wait, while time is virtual: here not for as long as they were told to, but for a moment.
     */
    private WriteLeaseProvider impatient(WriteLeaseProvider provider) {
        return (WriteLeaseProvider) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {WriteLeaseProvider.class}, (proxy, method, arguments) -> {
                    for (int i = 0; disk.isPaused() && i < method.getParameterCount(); i++) {
                        arguments[i] = arguments[i] instanceof Duration ? MOMENT : arguments[i];
                    }
                    try {
                        return method.invoke(provider, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Override
    public KitTime time() {
        return time;
    }

    @Override
    public Optional<String> uri() {
        return Optional.of(uri);
    }

    @Override
    public void pauseBackend() {
        disk.pause();
    }

    @Override
    public void resumeBackend() {
        disk.resume();
    }

    /** Unmounts the file system and mounts it again; in between nobody is told that a key is free. */
    @Override
    public void restartBackend() {
        Path away = leases.resolveSibling("unmounted");
        try {
            Files.move(leases, away);
            for (WriteLeaseProvider provider : opened) {
                assertThatThrownBy(() -> provider.inspect(PROBE, TIMEOUT))
                        .isInstanceOfAny(LeaseUnavailableException.class, IllegalStateException.class);
            }
            Files.move(away, leases);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The end of processes takes nothing from the kernel. What the end of the kernel takes is {@link #losePower()}. */
    @Override
    public void killBackend() {
        restartBackend();
    }

    @Override
    public void losePower() {
        disk.losePower();
    }

    /** The times of the files, and those in the records, are what shows of the file system's clock. */
    @Override
    public void stepBackendClock(Duration step) {
        for (String key : keys()) {
            rewrite(key, json -> stepped(json, step.toMillis()));
        }
        try (Stream<Path> files = Files.list(leases)) {
            for (Path file : files.toList()) {
                long millis = Files.getLastModifiedTime(file).toMillis() + step.toMillis();
                Files.setLastModifiedTime(file, FileTime.fromMillis(millis));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String stepped(String json, long millis) {
        Matcher expiry = EXPIRY.matcher(json);
        assertThat(expiry.find()).as("a time of expiry in %s", json).isTrue();
        return expiry.replaceFirst("$1" + (Long.parseLong(expiry.group(2)) + millis));
    }

    /** Processes cannot be told apart any more, which each provider finds out when it meets a holder. */
    @Override
    public Capability weakenBackend() {
        try {
            Files.delete(proc);
            for (WriteLeaseProvider provider : opened) {
                for (int i = 0; i < 2; i++) {
                    AcquireResult unused = provider.acquire(probe(), TIMEOUT);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new AssertionError("nobody interrupts the test", e);
        }
        return Capability.INSTANT_TAKEOVER;
    }

    private static AcquireRequest probe() {
        return new AcquireRequest(
                PROBE, LeaseId.random(), 0, HolderId.of("probe"), Duration.ofSeconds(2), 1, Reclaim.NEVER, Map.of());
    }

    @Override
    public FaultProxy proxy() {
        throw new Untested("no network lies between a provider and a directory");
    }

    @Override
    public void damageRecord(String key, Damage how) {
        switch (how) {
            case FLIPPED_BYTE ->
                change(key, bytes -> {
                    bytes[bytes.length * 2 / 3 + 200] ^= 1; // in the grant
                    return bytes;
                });
            case TRUNCATED -> change(key, bytes -> Arrays.copyOf(bytes, bytes.length / 2));
            case FOREIGN -> rewrite(key, json -> "{\"somebody\": \"else's\"}");
            case NEWER_SCHEMA -> rewrite(key, json -> replaced(json, "\"schema\":1", "\"schema\":99"));
        }
    }

    @Override
    public void exhaustGeneration(String key) {
        rewrite(key, json -> json.replaceFirst("(?<=\"generation\":\")\\d+", Long.toString(Long.MAX_VALUE)));
    }

    private static String replaced(String json, String what, String by) {
        assertThat(json).contains(what);
        return json.replace(what, by);
    }

    /** Behind the store's back. */
    private void change(String key, UnaryOperator<byte[]> change) {
        try {
            Path file = LeaseDirectory.open(leases, disk).record(key);
            Files.write(file, change.apply(Files.readAllBytes(file)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** As another program would that keeps the form of the file. */
    private void rewrite(String key, UnaryOperator<String> change) {
        change(key, bytes -> {
            RecordFile.Entry before = new RecordFile(key, bytes).newest();
            String after = change.apply(new String(before.payload(), StandardCharsets.UTF_8));
            RecordFile.Entry next =
                    new RecordFile.Entry(key, before.version() + 1, 0, after.getBytes(StandardCharsets.UTF_8));
            RecordFile file = new RecordFile(next);
            long unused = file.put(next.confirmed());
            return file.toBytes();
        });
    }

    private List<String> keys() {
        return withStore(store -> store.keys("", TIMEOUT));
    }

    private interface Use<T> {
        T of(FileRecordStore store) throws InterruptedException;
    }

    private <T> T withStore(Use<T> use) {
        try (FileRecordStore store = new FileRecordStore(
                LeaseDirectory.open(leases, disk), Durability.POWER_LOSS, HolderWitness.NONE, reason -> {})) {
            return use.of(store);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new AssertionError("nobody interrupts the test", e);
        }
    }

    /** Files of writes that are under way. */
    @Override
    public int leftBehind() {
        if (Files.notExists(leases)) {
            return 0;
        }
        try (Stream<Path> files = Files.list(leases)) {
            return (int) files.filter(file -> file.toString().endsWith(".tmp")).count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        // The directory belongs to the test.
    }
}
