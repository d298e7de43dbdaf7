package dev.mure.manager.replication.raft.workarounds;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.Timestamp;

/**
 * The commit indexes in the followers' responses to this leader. Ratis retains only the highest one, which is wrong once
 * a follower's log has become shorter. The match index is no substitute: after a lost response it stays too low until
 * the next write. Also tracks snapshot transfers, during which the commit index does not change. Thread-safe.
 */
public final class FollowerCommits {

    /** A transfer counts as advancing for this long after the follower has acknowledged a chunk. */
    private static final long CHUNK_TIMEOUT_MS = 4_000;

    private final Map<String, Long> indexes = new ConcurrentHashMap<>();
    private final Map<String, Transfer> transfers = new ConcurrentHashMap<>();

    private record Transfer(FollowerInfo follower, Timestamp started) {}

    /** Returns the commit index of a follower that has responded in this member's latest term as the leader. */
    public Optional<Long> of(String peerId) {
        return Optional.ofNullable(indexes.get(peerId));
    }

    /**
     * True if the follower is acknowledging the chunks of a snapshot; nothing else is sent to it during a transfer. Sent
     * chunks prove nothing, because most snapshots fit into the send window.
     */
    public boolean isReceivingSnapshot(String peerId) {
        Transfer transfer = transfers.get(peerId);
        if (transfer == null) {
            return false;
        }
        Timestamp response = transfer.follower.getLastRpcResponseTime();
        return response.compareTo(transfer.started) > 0 && response.elapsedTimeMs() < CHUNK_TIMEOUT_MS;
    }

    void onSnapshotStarted(FollowerInfo follower) {
        transfers.put(follower.getId().toString(), new Transfer(follower, Timestamp.currentTime()));
    }

    /** Called for every append request, because Ratis sends one only between transfers. */
    void onSnapshotEnded(FollowerInfo follower) {
        transfers.remove(follower.getId().toString());
    }

    /** Wraps the leader for a follower's new log appender, which passes every response to it. */
    LeaderState observe(LeaderState leader, FollowerInfo follower) {
        indexes.remove(follower.getId().toString());
        return new Observer(leader, indexes);
    }

    private record Observer(LeaderState leader, Map<String, Long> indexes) implements LeaderState {

        @Override
        public void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto reply) {
            // Responses may overtake each other, so only a rejection lowers the index.
            String peerId = appender.getFollowerId().toString();
            if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
                indexes.merge(peerId, reply.getFollowerCommit(), Math::max);
            } else {
                indexes.computeIfPresent(peerId, (_, old) -> Math.min(old, reply.getFollowerCommit()));
            }
            leader.onAppendEntriesReply(appender, reply);
        }

        @Override
        public void restart(LogAppender appender) {
            leader.restart(appender);
        }

        @Override
        public AppendEntriesRequestProto newAppendEntriesRequestProto(FollowerInfo follower,
                List<LogEntryProto> entries, TermIndex previous, long callId) {
            return leader.newAppendEntriesRequestProto(follower, entries, previous, callId);
        }

        @Override
        public void checkHealth(FollowerInfo follower) {
            leader.checkHealth(follower);
        }

        @Override
        public boolean onFollowerTerm(FollowerInfo follower, long term) {
            return leader.onFollowerTerm(follower, term);
        }

        @Override
        public void onFollowerCommitIndex(FollowerInfo follower, long commitIndex) {
            leader.onFollowerCommitIndex(follower, commitIndex);
        }

        @Override
        public void onFollowerSuccessAppendEntries(FollowerInfo follower) {
            leader.onFollowerSuccessAppendEntries(follower);
        }

        @Override
        public boolean isFollowerBootstrapping(FollowerInfo follower) {
            return leader.isFollowerBootstrapping(follower);
        }
    }
}
