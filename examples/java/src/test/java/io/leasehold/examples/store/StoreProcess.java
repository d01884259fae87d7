package io.leasehold.examples.store;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import io.leasehold.examples.support.Commands;
import io.leasehold.manifest.FencedManifest;
import io.leasehold.recipe.LeaseGroup;
import io.leasehold.recipe.SingleWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;

/** A writer or a reader of the store that obeys a test. The points to stop at, and the flaws of the controls, are in what it passes to the example. */
final class StoreProcess {

    enum Role {
        WRITER,
        READER,
        /** Its pins outlast each pause of a test. */
        PATIENT_READER
    }

    enum Flaw {
        NONE,
        NO_FENCE,
        NO_PINS
    }

    private final Commands commands = new Commands();
    private final Role role;
    private final Storage storage;
    private final FencedManifest manifest;
    private final LeaseGroup readers;
    private StoreWriter writer;
    private Snapshot snapshot;
    private Set<String> lastRead = Set.of();

    private StoreProcess(String data, String leasesUri, Duration ttl, Role role, Flaw flaw) throws Exception {
        this.role = role;
        this.storage = role == Role.WRITER ? new SteeredStorage(data, commands, flaw) : Storage.open(data);
        this.manifest = FencedManifest.of(storage.manifestStore());
        LeaseClient leases = LeaseClient.open(leasesUri);
        this.readers = LeaseGroup.of(
                steered(flaw == Flaw.NO_PINS ? LeaseClient.open("local:unseen-by-others") : leases),
                LeaseSpec.of("readers").ttl(role == Role.PATIENT_READER ? Duration.ofMinutes(5) : ttl));
        if (role == Role.WRITER) {
            this.writer = new StoreWriter(
                    storage,
                    manifest,
                    SingleWriter.open(leases, LeaseSpec.of("store").ttl(ttl)),
                    readers);
        }
    }

    /** Arguments: the place of the data, the URI of the leases, the ttl, the role, the flaw. */
    public static void main(String... arguments) throws Exception {
        StoreProcess process = new StoreProcess(
                arguments[0],
                arguments[1],
                Duration.parse(arguments[2]),
                Role.valueOf(arguments[3]),
                Flaw.valueOf(arguments[4]));
        process.commands.serve(process::run);
    }

    private String run(String verb) throws Exception {
        return switch (verb) {
            case "put" -> put();
            case "clean" -> "kept " + writer.clean();
            case "pin" -> pin();
            case "read" -> read();
            case "work" -> work();
            case "rest" -> "resting";
            default -> throw new IllegalArgumentException(verb);
        };
    }

    private String put() throws Exception {
        String key = UUID.randomUUID().toString();
        writer.put(key, "value of " + key);
        System.out.println("acknowledged " + key);
        return "acknowledged " + key;
    }

    private String pin() throws Exception {
        snapshot = Snapshot.pin(storage, manifest, readers);
        return "pinned";
    }

    private String read() throws Exception {
        try (Snapshot pinned = snapshot) {
            var entries = pinned.read();
            entries.forEach((key, value) -> {
                if (!value.equals("value of " + key)) {
                    System.out.println("damaged " + key);
                }
            });
            lastRead.stream()
                    .filter(key -> !entries.containsKey(key))
                    .forEach(key -> System.out.println("vanished " + key));
            lastRead = entries.keySet();
            return "keys " + String.join(" ", lastRead);
        } catch (NoSuchFileException e) {
            System.out.println("missed " + Path.of(e.getFile()).getFileName());
            return "missed";
        }
    }

    /** Writes or reads until the next command comes. Tells of its first success. */
    private String work() throws Exception {
        boolean hasTold = false;
        while (commands.isUndisturbed()) {
            try {
                if (role == Role.WRITER) {
                    Thread.sleep(5);
                    put();
                    writer.clean();
                } else {
                    pin();
                    Thread.sleep(30);
                    read();
                }
                if (!hasTold) {
                    System.out.println("works");
                    hasTold = true;
                }
            } catch (LeaseException e) {
                Thread.sleep(20); // not the writer, or paused for too long
            }
        }
        return "worked";
    }

    /** Can stop at the name of any method: a join begins with tryAcquire, and the search for pins with inspectAll. */
    private LeaseClient steered(LeaseClient leases) {
        return (LeaseClient) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LeaseClient.class}, (proxy, method, arguments) -> {
                    commands.reach(method.getName());
                    try {
                        return method.invoke(leases, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }
}
