package io.leasehold.raft.member.internal.consensus;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.leasehold.raft.member.internal.base.MemberSettings;
import io.leasehold.raft.member.internal.storage.Layout;
import java.util.List;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Translates the settings of a member for Ratis. */
final class RatisSettings {

    static final SizeInBytes MAX_ENTRY_SIZE = SizeInBytes.valueOf("1MB");

    private RatisSettings() {}

    static RaftProperties of(MemberSettings settings) {
        RaftProperties all = new RaftProperties();
        RaftConfigKeys.Rpc.setType(all, new RatisTransport.Type());

        long electionMillis = settings.electionTimeout().toMillis();
        RaftServerConfigKeys.Rpc.setTimeoutMin(all, TimeDuration.valueOf(electionMillis, MILLISECONDS));
        RaftServerConfigKeys.Rpc.setTimeoutMax(all, TimeDuration.valueOf(2 * electionMillis, MILLISECONDS));
        // This also limits how long a candidate waits for votes, and JVMs that have just started are slow. A single
        // member needs none.
        long first = settings.initialMembers().size() == 1 ? electionMillis / 5 : electionMillis;
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(all, TimeDuration.valueOf(first, MILLISECONDS));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(all, TimeDuration.valueOf(2 * first, MILLISECONDS));
        RaftServerConfigKeys.Rpc.setSlownessTimeout(all, TimeDuration.valueOf(10, SECONDS));
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
                all, TimeDuration.valueOf(MemberSettings.STEP_DOWN_AFTER * electionMillis, MILLISECONDS));
        // a member that is added must make progress in this time, also on a busy machine
        RaftServerConfigKeys.setStagingTimeout(all, TimeDuration.valueOf(10, SECONDS));
        // after a longer pause of the JVM Ratis closes itself for good, and the member starts a new server
        RaftServerConfigKeys.setCloseThreshold(
                all, TimeDuration.valueOf(settings.maxPause().toMillis(), MILLISECONDS));
        // nobody sends an entry twice, so Ratis need not remember its answers
        RaftServerConfigKeys.RetryCache.setExpiryTime(all, TimeDuration.valueOf(1, SECONDS));

        RaftServerConfigKeys.setStorageDir(
                all, List.of(Layout.of(settings).storage().toFile()));
        RaftServerConfigKeys.setStorageFreeSpaceMin(all, SizeInBytes.valueOf("16MB"));
        RaftServerConfigKeys.Log.setSegmentSizeMax(all, SizeInBytes.valueOf("8MB"));
        RaftServerConfigKeys.Log.setWriteBufferSize(all, SizeInBytes.valueOf("2MB"));
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(all, MAX_ENTRY_SIZE);
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(all, MAX_ENTRY_SIZE);
        // an entry is fsynced before it is acknowledged
        RaftServerConfigKeys.Log.setUnsafeFlushEnabled(all, false);
        RaftServerConfigKeys.Log.setAsyncFlushEnabled(all, false);
        // Inbox keeps appends in order, without the hop to another thread
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(all, false);
        // only Ratis's own reads need it, and it doubles the writes to the disk
        RaftServerConfigKeys.Log.setLogMetadataEnabled(all, false);
        RaftServerConfigKeys.Log.setCorruptionPolicy(all, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        // the others drop their logs although a member is down
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(all, true);
        RaftServerConfigKeys.Log.setPurgeGap(all, 256);
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(all, settings.retainedEntries());

        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(all, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(all, settings.snapshotEvery());
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(all, false);
        RaftServerConfigKeys.Snapshot.setCreationGap(all, 1);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(all, 2);
        return all;
    }
}
