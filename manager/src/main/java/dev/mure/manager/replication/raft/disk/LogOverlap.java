package dev.mure.manager.replication.raft.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.mure.node.Deadline;
import java.time.Duration;
import java.util.Optional;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Detects an overlap between a member's log and a snapshot from the leader. A member that was paused finds both in its
 * buffers, covering the same entries. Ratis assumes that the log ends where the snapshot does: it discards pending
 * writes, and the next entry then closes the member.
 */
public final class LogOverlap {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(1);
    /** Far longer than a healthy disk needs, and shorter than the leader's response timeout. */
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(5);
    /** The snapshot itself is one of the outstanding requests that Ratis counts. */
    private static final int SNAPSHOT_REQUEST_ONLY = 1;

    private final RaftServer.Division member;

    public LogOverlap(RaftServer.Division member) {
        this.member = member;
    }

    /**
     * Returns the reason why a snapshot cannot be installed now; empty if it can. Call with Ratis' lock held, so that
     * no further entries are accepted.
     */
    public Optional<String> findConflict(TermIndex snapshot) {
        awaitPendingWrites();
        RaftLog log = member.getRaftLog();
        if (log.contains(snapshot)) {
            // A snapshot contains only committed entries. When the leader retries, Ratis responds that nothing is
            // missing.
            log.updateCommitIndex(snapshot.getIndex(), member.getInfo().getCurrentTerm(), false);
            return Optional.of("the log already has all entries up to " + snapshot);
        }
        return log.getFlushIndex() < log.getNextIndex() - 1
                ? Optional.of("the log before it is still being written")
                : Optional.empty();
    }

    /** Waits for entries that were already accepted, which may not have reached the log or the disk yet. */
    private void awaitPendingWrites() {
        Deadline deadline = Deadline.after(WRITE_TIMEOUT);
        while (!hasNoPendingWrites() && !deadline.isExpired()) {
            Uninterruptibles.sleepUninterruptibly(POLL_INTERVAL);
        }
    }

    private boolean hasNoPendingWrites() {
        return member.getInfo().getRoleInfoProto().getFollowerInfo().getOutstandingOp() <= SNAPSHOT_REQUEST_ONLY;
    }
}
