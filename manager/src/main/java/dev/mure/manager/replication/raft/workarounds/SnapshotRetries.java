package dev.mure.manager.replication.raft.workarounds;

import dev.mure.node.ExponentialBackoff;
import java.time.Duration;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.Timestamp;

/**
 * Paces the snapshot transfers to one follower after a failed one. Ratis retries at once, even if the follower is down,
 * and holds every chunk in memory until its timeout: a snapshot of a few megabytes then fills the leader's heap. Sender
 * thread only.
 */
final class SnapshotRetries {

    private static final ExponentialBackoff BACKOFF =
            new ExponentialBackoff(Duration.ofMillis(250), Duration.ofSeconds(10));

    private final FollowerInfo follower;
    /** The last index of the snapshot that is being sent; invalid between transfers. */
    private long sendingIndex = RaftLog.INVALID_LOG_INDEX;
    private int failures;
    private Timestamp lastEnd = Timestamp.currentTime();

    SnapshotRetries(FollowerInfo follower) {
        this.follower = follower;
    }

    void onStarted(long snapshotIndex) {
        sendingIndex = snapshotIndex;
    }

    /** Does nothing unless a transfer has started since the last call. */
    void onEnded() {
        if (sendingIndex != RaftLog.INVALID_LOG_INDEX) {
            failures = follower.getSnapshotIndex() >= sendingIndex ? 0 : failures + 1;
            lastEnd = Timestamp.currentTime();
            sendingIndex = RaftLog.INVALID_LOG_INDEX;
        }
    }

    /** True if no transfer has failed, or the follower has responded since then and the delay is over. */
    boolean isDue() {
        return failures == 0
                || (follower.getLastRpcResponseTime().compareTo(lastEnd) > 0
                        && lastEnd.elapsedTimeMs() >= BACKOFF.delay(failures - 1).toMillis());
    }
}
