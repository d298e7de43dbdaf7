package dev.mure.manager.replication.raft.disk;

import dev.mure.manager.replication.raft.LeaderTerm;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** The settings in Ratis' words. Where a value differs from Ratis' default, the reason stands beside it. */
public final class RatisProperties {

    /** Largest log entry that Ratis takes; a leader that is given a larger one steps down. */
    public static final int MAX_ENTRY_BYTES = 4 << 20;

    private static final long MIN_SEGMENT_BYTES = 64 << 10;
    private static final long MAX_SEGMENT_BYTES = 8 << 20;
    /** Entries by which the log is purged at least; each purge is a message to its writer and no more. */
    private static final int PURGE_GAP = 16;

    private static final int SNAPSHOT_PART_BYTES = 64 << 10;
    /** Parts of a snapshot that a follower need not have answered yet: 32 MB. */
    private static final int SNAPSHOT_PARTS_ON_THEIR_WAY = 512;
    /** Without an answer for so long a snapshot is given up. */
    private static final Duration SNAPSHOT_ANSWER = Duration.ofSeconds(24);

    private RatisProperties() {}

    public static RaftProperties of(RaftSettings settings) {
        RaftProperties properties = new RaftProperties();
        storage(settings, properties);
        timeouts(settings, properties);
        log(settings, properties);
        limits(properties);
        if (!settings.bindHost().isEmpty()) {
            GrpcConfigKeys.Server.setHost(properties, settings.bindHost());
        }
        GrpcConfigKeys.Server.setPort(properties, settings.port());
        return properties;
    }

    /** The defaults lie under the system's temporary directory. */
    private static void storage(RaftSettings settings, RaftProperties properties) {
        RaftServerConfigKeys.setStorageDir(properties, List.of(settings.raftDir().toFile()));
        RaftServerConfigKeys.setRemovedGroupsDir(properties, settings.dataDir().resolve("raft-removed").toFile());
    }

    private static void timeouts(RaftSettings settings, RaftProperties properties) {
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(settings.electionTimeoutMin()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(settings.electionTimeoutMax()));
        // With three members the one that lost the majority may be the one with the best log: let it stand again soon.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties,
                TimeDuration.valueOf(2, TimeUnit.SECONDS));
        // A laptop that slept must not close its server; what is really dead the supervisor finds.
        RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(1, TimeUnit.DAYS));
        // By default a new member that answers slower than three election timeouts fails its admission.
        RaftServerConfigKeys.setStagingTimeout(properties, TimeDuration.valueOf(30, TimeUnit.SECONDS));
        RaftServerConfigKeys.Notification.setNoLeaderTimeout(properties, TimeDuration.valueOf(10, TimeUnit.SECONDS));
    }

    private static void log(RaftSettings settings, RaftProperties properties) {
        // Twice the entries for a commit index that a new leader sends anyway.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        // Else one dead member keeps the whole log alive on all others.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, settings.snapshots().keptEntries());
        // Purging goes by whole segments, and each change of term begins one.
        long segment = Math.clamp(settings.snapshots().bytes(), MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES);
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(segment));
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf(segment / 8));
        RaftServerConfigKeys.Log.setPurgeGap(properties, PURGE_GAP);
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("32MB"));
        // The other policy would drop what follows a damaged record, acknowledged entries too.
        RaftServerConfigKeys.Log.setCorruptionPolicy(properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        // Our own writer makes the snapshots. The default keeps all files for ever.
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, settings.snapshots().retained());
        // A broken connection could leave a follower behind for as long as nothing is written.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        // The default keeps a millisecond between two messages to a follower, and the notice of a commit would hold up the next entry.
        RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
        // The default waits up to five seconds before it tries again to reach a follower, and gives up waiting after an hour.
        RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "1ms,10, 100ms,1000000000");
    }

    private static void limits(RaftProperties properties) {
        // Far above what LeaderTerm lets through, so that Ratis never has to refuse.
        RaftServerConfigKeys.Write.setElementLimit(properties, 4 * LeaderTerm.MAX_IN_FLIGHT);
        RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf(2L * LeaderTerm.MAX_IN_FLIGHT_BYTES));
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(MAX_ENTRY_BYTES));
        // The least that Ratis takes, an entry with its length and checksum: all of it is resident, and the default is twice as much.
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf(MAX_ENTRY_BYTES + 8));
        // No heartbeats go out while a snapshot does: each part must arrive, and be answered, well within an election timeout.
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(properties,
                SizeInBytes.valueOf(SNAPSHOT_PART_BYTES));
        // With fewer than a snapshot has, one that is begun while the follower is away holds up the next one for as long as answers may take.
        GrpcConfigKeys.Server.setInstallSnapshotRequestElementLimit(properties, SNAPSHOT_PARTS_ON_THEIR_WAY);
        // Ratis multiplies the one by the other.
        GrpcConfigKeys.Server.setInstallSnapshotRequestTimeout(properties,
                millis(SNAPSHOT_ANSWER.dividedBy(SNAPSHOT_PARTS_ON_THEIR_WAY)));
        GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf("8MB"));
    }

    private static TimeDuration millis(Duration duration) {
        return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
    }
}
