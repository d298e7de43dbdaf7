package dev.mure.manager.replication.raft.disk;

import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.state.limits.EntryLimit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Translates {@link RaftSettings} into Ratis properties. Comments give the reasons for deviating from Ratis' defaults.
 */
public final class RatisProperties {

    private static final long MIN_SEGMENT_BYTES = 64 << 10;
    private static final long MAX_SEGMENT_BYTES = 8 << 20;
    /** Minimum number of entries per purge. A purge is cheap: just one message to the log writer. */
    private static final int PURGE_GAP = 16;

    private static final int SNAPSHOT_CHUNK_BYTES = 64 << 10;
    /** Maximum number of snapshot chunks that a follower has not acknowledged yet: 32 MB. */
    private static final int MAX_SNAPSHOT_CHUNKS_IN_FLIGHT = 512;
    /** A snapshot transfer is aborted after this long without a response. */
    private static final Duration SNAPSHOT_RESPONSE_TIMEOUT = Duration.ofSeconds(24);

    private RatisProperties() {}

    public static RaftProperties of(RaftSettings settings) {
        RaftProperties properties = new RaftProperties();
        configureStorage(settings, properties);
        configureTimeouts(settings, properties);
        configureLog(settings, properties);
        configureLimits(properties);
        if (!settings.bindHost().isEmpty()) {
            GrpcConfigKeys.Server.setHost(properties, settings.bindHost());
        }
        GrpcConfigKeys.Server.setPort(properties, settings.port());
        return properties;
    }

    /** The defaults are under the system's temporary directory. */
    private static void configureStorage(RaftSettings settings, RaftProperties properties) {
        RaftServerConfigKeys.setStorageDir(properties, List.of(settings.raftDir().toFile()));
        RaftServerConfigKeys.setRemovedGroupsDir(properties, settings.dataDir().resolve("raft-removed").toFile());
    }

    private static void configureTimeouts(RaftSettings settings, RaftProperties properties) {
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(settings.electionTimeoutMin()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(settings.electionTimeoutMax()));
        // With three members, the leader that lost its quorum may have the most up-to-date log, so let it campaign
        // again soon.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties,
                TimeDuration.valueOf(2, TimeUnit.SECONDS));
        // A suspended laptop must not close its server on resume; the supervisor detects a server that is really dead.
        RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(1, TimeUnit.DAYS));
        // By default, admission fails for a new member that takes more than three election timeouts to respond. One
        // timeout counts as elapsed from the start.
        RaftServerConfigKeys.setStagingTimeout(properties, millis(settings.electionTimeoutMax().plusSeconds(30)));
        RaftServerConfigKeys.Notification.setNoLeaderTimeout(properties, TimeDuration.valueOf(10, TimeUnit.SECONDS));
    }

    private static void configureLog(RaftSettings settings, RaftProperties properties) {
        // Metadata entries would double the entry count, to store a commit index that a new leader sends anyway.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        // Otherwise one dead member prevents all others from purging their logs.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, settings.snapshots().trailingEntries());
        // Only whole segments are purged, and every term change starts a new segment.
        long segmentBytes = Math.clamp(settings.snapshots().bytes(), MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES);
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(segmentBytes));
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf(segmentBytes / 8));
        RaftServerConfigKeys.Log.setPurgeGap(properties, PURGE_GAP);
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("32MB"));
        // The other policy would drop everything after a corrupt record, including acknowledged entries.
        RaftServerConfigKeys.Log.setCorruptionPolicy(properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        // SnapshotWriter writes the snapshots. The default retains all snapshot files forever.
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, settings.snapshots().retained());
        // With composing, a broken connection could leave a follower lagging until the next write.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        // The default waits a millisecond between messages to a follower, so a commit notification would delay the next
        // entry.
        RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
        // The default backs off for up to five seconds before retrying a follower, and stops backing off after an hour.
        RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "1ms,10, 100ms,1000000000");
    }

    private static void configureLimits(RaftProperties properties) {
        // Far above LeaderTerm's limits, so that Ratis never has to reject a write.
        RaftServerConfigKeys.Write.setElementLimit(properties, 4 * LeaderTerm.MAX_IN_FLIGHT);
        RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf(2L * LeaderTerm.MAX_IN_FLIGHT_BYTES));
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(EntryLimit.ENTRY_BYTES));
        // The minimum that Ratis accepts: one entry with length and checksum. The whole buffer is resident, and the
        // default is twice as large.
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf(EntryLimit.ENTRY_BYTES + 8));
        // No heartbeats are sent during a snapshot transfer, so each chunk must be delivered and acknowledged well
        // within an election timeout.
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(properties,
                SizeInBytes.valueOf(SNAPSHOT_CHUNK_BYTES));
        // With a limit below a snapshot's chunk count, a transfer that starts while the follower is down blocks the
        // next one until the response timeout.
        GrpcConfigKeys.Server.setInstallSnapshotRequestElementLimit(properties, MAX_SNAPSHOT_CHUNKS_IN_FLIGHT);
        // Ratis multiplies this timeout by the element limit.
        GrpcConfigKeys.Server.setInstallSnapshotRequestTimeout(properties,
                millis(SNAPSHOT_RESPONSE_TIMEOUT.dividedBy(MAX_SNAPSHOT_CHUNKS_IN_FLIGHT)));
        GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf(2L * EntryLimit.ENTRY_BYTES));
    }

    private static TimeDuration millis(Duration duration) {
        return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
    }
}
