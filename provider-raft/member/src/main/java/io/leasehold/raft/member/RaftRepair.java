package io.leasehold.raft.member;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.internal.base.MemberSettings;
import io.leasehold.raft.member.internal.consensus.Admission;
import io.leasehold.raft.member.internal.consensus.Connections;
import io.leasehold.raft.member.internal.consensus.Peers;
import io.leasehold.raft.member.internal.consensus.Recovery;
import io.leasehold.raft.member.internal.storage.DataDirectory;
import io.leasehold.raft.member.internal.storage.Disk;
import io.leasehold.raft.member.internal.storage.FileDamageException;
import io.leasehold.raft.member.internal.storage.Identity;
import io.leasehold.raft.member.internal.storage.Layout;
import io.leasehold.recordstore.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Mends the directory of a member that does not run, as {@code leasehold raft restore} and {@code leasehold raft recover} do. Both keep the former
 * files in a subdirectory {@code replaced-N}, and both can be repeated after a crash.
 */
public final class RaftRepair {

    private static final Duration MEMBER_TIMEOUT = Duration.ofSeconds(1);

    private RaftRepair() {}

    /**
     * Prepares a member whose directory is damaged, outdated or empty to get all data from its peers. It keeps its id. Start it afterwards; it
     * votes when it has caught up. Blocks.
     *
     * @param config as for the start of the member; its peers must include one that runs
     * @param timeout for the answer of the others, who need a majority without this member
     * @return what was done, for people
     * @throws LeaseUnavailableException if the others do not answer; the member's files are as they were
     * @throws IllegalStateException if the directory is in use, or belongs to another member or group
     * @throws IOException if the directory cannot be written
     */
    public static String restore(RaftNodeConfig config, Duration timeout) throws IOException, InterruptedException {
        MemberSettings settings = config.memberSettings();
        try (DataDirectory directory = new DataDirectory(settings)) {
            Layout layout = directory.layout();
            Identity next = claimNextDisk(settings, identityOrNew(settings, layout), timeout);
            Path kept = newPlaceForFormerFiles(layout);
            moveInto(kept, layout.storage(), layout.copies(), layout.committed());
            next.write(layout.identity());
            return "Start member '" + next.member() + "' now: it gets all data from its peers." + tellOf(kept);
        }
    }

    private static Identity claimNextDisk(MemberSettings settings, Identity present, Duration timeout)
            throws InterruptedException {
        List<String> others = settings.peers().stream()
                .filter(peer -> !peer.equals(settings.self()))
                .map(RaftMember::address)
                .toList();
        String otherwise = "If no majority is left, see 'leasehold raft recover --help'";
        if (others.isEmpty()) {
            throw new IllegalStateException("setting 'peers' names no other member to restore from. " + otherwise);
        }
        try (RaftGroup group = new RaftGroup(settings.channels(), others, LeaseClock.system(), MEMBER_TIMEOUT)) {
            Identity next =
                    present.replacing(Admission.claim(group, present, timeout).getDisk());
            if (!Admission.claim(group, next, timeout).getDisk().equals(next.disk())) {
                throw new IllegalStateException("the leader is too old to restore a member. Upgrade it, or remove '"
                        + next.member() + "' and add a member with a new id");
            }
            return next;
        } catch (LeaseException e) {
            throw new LeaseUnavailableException(
                    "member '" + present.member() + "' is not restored, because its peers do not serve: "
                            + e.getMessage() + ". " + otherwise,
                    e);
        }
    }

    /**
     * Makes a member the only one of its group, for when a majority is lost for good. Its directory may lack the newest writes, so all further
     * tokens begin above the present time in microseconds. The former members are refused until they are {@linkplain #restore restored}. Blocks.
     *
     * @param config as for the start of the member
     * @return what was done, for people
     * @throws IllegalStateException if the group has a leader, or the directory is in use, has no data, or belongs to another member or group; it
     *     is as it was
     * @throws IOException if the directory cannot be read or written
     */
    public static String recover(RaftNodeConfig config) throws IOException {
        return recover(config, LeaseClock.system());
    }

    static String recover(RaftNodeConfig config, LeaseClock clock) throws IOException {
        MemberSettings settings = config.memberSettings();
        try (DataDirectory directory = new DataDirectory(settings)) {
            Layout layout = directory.layout();
            Identity identity = identityOrNew(settings, layout);
            requireNoLeader(settings);
            Layout draft = new Layout(layout.directory(), layout.directory().resolve("log.new"), layout.group());
            if (!Files.exists(layout.storage()) && Files.exists(draft.storage())) {
                Disk.move(draft.storage(), layout.storage()); // an earlier run was interrupted
            }
            Recovery recovery = new Recovery(layout, clock);
            recovery.writeTo(draft, settings.self(), identity.disk());
            identity.complete()
                    .ofRecovery(Math.max(recovery.micros(), identity.recovery() + 1))
                    .write(layout.identity());
            Path kept = newPlaceForFormerFiles(layout);
            moveInto(kept, layout.storage());
            Disk.move(draft.storage(), layout.storage());
            moveInto(kept, layout.copies(), layout.committed());
            return "Member '" + identity.member() + "' is the only member now. " + recovery.summary() + tellOf(kept);
        }
    }

    private static void requireNoLeader(MemberSettings settings) {
        try (Connections connections = new Connections(settings)) {
            Peers peers = new Peers(settings.self().id(), connections);
            for (Map.Entry<RaftMember, Json> peer :
                    peers.status(settings.peers()).entrySet()) {
                if (Peers.leads(peer.getValue())) {
                    throw new IllegalStateException("member " + peer.getKey() + " leads, so the group has a majority."
                            + " A recovery would make a second group. Use 'leasehold raft restore' instead");
                }
            }
        }
    }

    private static Identity identityOrNew(MemberSettings settings, Layout layout) throws IOException {
        try {
            return Files.exists(layout.identity())
                    ? Identity.read(layout.identity(), settings)
                    : Identity.ofEmptyDisk(settings);
        } catch (FileDamageException e) {
            return Identity.ofEmptyDisk(settings);
        }
    }

    private static Path newPlaceForFormerFiles(Layout layout) {
        int number = 1;
        while (Files.exists(layout.directory().resolve("replaced-" + number))) {
            number++;
        }
        return layout.directory().resolve("replaced-" + number);
    }

    private static void moveInto(Path place, Path... files) throws IOException {
        for (Path file : files) {
            if (Files.exists(file)) {
                Disk.move(file, Files.createDirectories(place).resolve(file.getFileName()));
                Disk.sync(place.resolveSibling("."));
            }
        }
    }

    private static String tellOf(Path kept) {
        return Files.exists(kept) ? " Its former files are in " + kept + "; delete them when the group is well." : "";
    }
}
