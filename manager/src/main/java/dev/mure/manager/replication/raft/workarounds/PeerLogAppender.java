package dev.mure.manager.replication.raft.workarounds;

import dev.mure.manager.replication.raft.disk.RatisProperties;

import java.util.Iterator;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.Nullable;

/** Ratis' sender of log and snapshots to one follower, with what it does otherwise. */
final class PeerLogAppender extends GrpcLogAppender {

    private final LatchedSignal signal = new LatchedSignal(this);
    /** Log index up to which the follower has taken note, or will, that the log is committed. */
    private volatile long told = RaftLog.INVALID_LOG_INDEX;
    /** When the follower first heard from this sender, in the JVM's own time; empty before. */
    private volatile OptionalLong begun = OptionalLong.empty();

    PeerLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        super(server, leader, follower);
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
        return signal;
    }

    /**
     * Ratis calls this when there is a new entry, when something was committed, and when the follower has answered. Most of the time
     * nothing follows from it, and to wake the sending thread for that would cost each write more than what it does. The last answers come
     * when the sender has ended and the log is closed.
     */
    @Override
    public void notifyLogAppender() {
        if (isRunning() && (hasNews() || shouldSendAppendEntries())) {
            super.notifyLogAppender();
        }
    }

    /**
     * The follower is told soon how far the log is committed. By itself Ratis tells it with the next entry, or with the next heartbeat,
     * half an election timeout later: so long the agents of a follower would wait for an order, and its readers for a write.
     */
    @Override
    public long getHeartbeatWaitTimeMs() {
        if (hasNews()) {
            return 0;
        }
        long wait = super.getHeartbeatWaitTimeMs();
        return wait > 0 ? wait : firstHeartbeatWaitTimeMs();
    }

    /**
     * A term begins with an entry, and that shows a follower who leads as well as a heartbeat does. Ratis has a heartbeat go first, on a
     * connection of its own, and nobody could write until that is made.
     */
    private long firstHeartbeatWaitTimeMs() {
        long period = getServer().properties().minRpcTimeoutMs() / 2;
        OptionalLong since = begun;
        if (since.isEmpty()) {
            return hasAppendEntries() ? period : 0;
        }
        return period - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since.getAsLong());
    }

    /** A follower takes note of a commit only as far as it has the log on its disk. While an entry is on its way a heartbeat speaks of none. */
    private boolean hasNews() {
        long committed = getRaftLog().getLastCommittedIndex();
        return told < committed
                && getFollower().getCommitIndex() < committed
                && getFollower().getMatchIndex() >= committed
                && !hasPendingDataRequests()
                && !hasAppendEntries();
    }

    /** The next message to the follower; null, as Ratis has it, if there is nothing to say. */
    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
            throws RaftLogIOException {
        AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
        if (request != null) {
            // What is only to show that the leader lives, while an entry is on its way, says nothing of commits.
            told = Math.max(told, request.getLeaderCommit());
            if (begun.isEmpty()) {
                begun = OptionalLong.of(System.nanoTime());
            }
        }
        return request == null || knowsItself(request) ? request : request.toBuilder().setInitializing(true).build();
    }

    /**
     * Whether the follower has the entry by which it is a member, or gets it now. Ratis lets it take part as soon as that entry is written
     * here. If it heard nothing more then, it would stand for election, find that it is no member, and close itself, and the leader would
     * wait for its vote for ever.
     */
    private boolean knowsItself(AppendEntriesRequestProto request) {
        return getFollower().getMatchIndex() >= getServer().getRaftConf().getLogEntryIndex()
                || request.getEntriesList().stream().anyMatch(LogEntryProto::hasConfigurationEntry);
    }

    /**
     * Says who the members are with the first and the last part only. Ratis says it with each, and each time the follower forces it to its
     * disk: with parts as small as they must be, see {@link RatisProperties}, that would take longer than the snapshot.
     */
    @Override
    public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(String requestId, SnapshotInfo snapshot) {
        Iterable<InstallSnapshotRequestProto> parts = super.newInstallSnapshotRequests(requestId, snapshot);
        return () -> new Parts(parts.iterator());
    }

    private record Parts(Iterator<InstallSnapshotRequestProto> parts) implements Iterator<InstallSnapshotRequestProto> {

        @Override
        public boolean hasNext() {
            return parts.hasNext();
        }

        @Override
        public InstallSnapshotRequestProto next() {
            InstallSnapshotRequestProto part = parts.next();
            boolean between = part.getSnapshotChunk().getRequestIndex() > 0 && !part.getSnapshotChunk().getDone();
            return between ? part.toBuilder().clearLastRaftConfigurationLogEntryProto().build() : part;
        }
    }
}
