package dev.mure.manager.replication.raft.random;

import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.SnapshotPolicy;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Scales a member's timeouts and sizes down, so that elections and snapshots are frequent and cheap. No rule depends on
 * a timeout: one that expires on a busy host only causes another election.
 */
final class Scale {

    /** The minimum election timeout, and the unit of every fault's duration. */
    static final Duration ELECTION_TIMEOUT = Duration.ofMillis(40);

    private static final SnapshotPolicy FREQUENT_SNAPSHOTS =
            new SnapshotPolicy(10, 64 << 10, Duration.ofHours(1), 1, 2);

    private Scale() {}

    static Duration timeouts(int count) {
        return ELECTION_TIMEOUT.multipliedBy(count);
    }

    /** Gives the members unequal timeouts, so that a deposed leader can stay in office beside its successor. */
    static RaftSettings settings(RaftSettings settings, Dice dice) {
        return settings.withSnapshots(FREQUENT_SNAPSHOTS)
                .withElectionTimeout(ELECTION_TIMEOUT, timeouts(dice.between(2, 4)));
    }

    static void tune(RaftProperties properties) {
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, toRatis(timeouts(4)));
        RaftServerConfigKeys.setStagingTimeout(properties, toRatis(timeouts(50)));
        RaftServerConfigKeys.Log.setPurgeGap(properties, 4);
        // A snapshot has several chunks, and a lagging follower needs several batches.
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(properties, SizeInBytes.valueOf("1KB"));
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf("2KB"));
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf("128KB"));
        // Each delayed request blocks a thread.
        GrpcConfigKeys.Server.setAsyncRequestThreadPoolSize(properties, 256);
    }

    private static TimeDuration toRatis(Duration duration) {
        return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
    }
}
