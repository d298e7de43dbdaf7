package dev.mure.manager.replication.raft.random;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.protocol.TermIndex;

/** Holds the invariants of one cluster, and translates messages into the facts that they check. Thread-safe. */
final class RaftInvariants {

    private final Violations violations;
    private final StateInvariants state;
    private final ConfigurationInvariants configurations;
    private final Map<String, Promises> promises = new ConcurrentHashMap<>();

    RaftInvariants(Violations violations, Runnable onElection) {
        this.violations = violations;
        state = new StateInvariants(violations, onElection);
        configurations = new ConfigurationInvariants(violations);
    }

    StateInvariants state() {
        return state;
    }

    ConfigurationInvariants configurations() {
        return configurations;
    }

    Promises promisesOf(String member) {
        return promises.computeIfAbsent(member, _ -> new Promises(member, violations));
    }

    /** Called for every request, including one that will be dropped. */
    void onSent(Message request) {
        if (request.body() instanceof AppendEntriesRequestProto append) {
            state.onLeader(append.getLeaderTerm(), request.from());
            for (LogEntryProto entry : append.getEntriesList()) {
                configurations.onEntry(entry);
            }
            configurations.onCommitted(append.getLeaderTerm(), append.getLeaderCommit());
        } else if (request.body() instanceof InstallSnapshotRequestProto install) {
            state.onLeader(install.getLeaderTerm(), request.from());
            configurations.onSnapshotEntry(install.getLastRaftConfigurationLogEntryProto());
        } else if (request.body() instanceof RequestVoteRequestProto vote && !vote.getPreVote()) {
            promisesOf(request.from()).onCandidacy(vote.getCandidateTerm());
        }
    }

    /** Called just before the receiver gets a request. */
    void onDelivered(Message request) {
        if (request.body() instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
            promisesOf(request.to()).onLogReceived(append.getLeaderTerm());
        } else if (request.body() instanceof InstallSnapshotRequestProto install) {
            promisesOf(request.to()).onLogReceived(install.getLeaderTerm());
        }
    }

    /** Called for every reply, including one that will be dropped: its sender cannot know that. */
    void onReply(Message request, Message reply) {
        if (request.body() instanceof RequestVoteRequestProto vote && !vote.getPreVote()
                && reply.body() instanceof RequestVoteReplyProto result && result.getServerReply().getSuccess()) {
            promisesOf(reply.from()).onVote(vote.getCandidateTerm(), request.from(),
                    TermIndex.valueOf(vote.getCandidateLastEntry()));
        } else if (request.body() instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0
                && reply.body() instanceof AppendEntriesReplyProto result
                && result.getResult() == AppendResult.SUCCESS) {
            promisesOf(reply.from()).onAcknowledged(append.getLeaderTerm(),
                    TermIndex.valueOf(append.getEntriesList().getLast()));
        }
    }
}
