package dev.mure.manager.replication.raft.random;

import dev.mure.manager.replication.raft.PeerNetwork;
import dev.mure.manager.replication.raft.workarounds.PeerTimeouts;
import java.util.Objects;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;

/**
 * A request or a reply between two members.
 *
 * @param from for a reply, the member that replies
 * @param body Ratis' message
 */
record Message(Kind kind, boolean isReply, String from, String to, Object body) implements Event {

    enum Kind {
        APPEND, HEARTBEAT, PRE_VOTE, VOTE, SNAPSHOT_CHUNK, TRANSFER, PING
    }

    static Message request(Object body) {
        RaftRpcRequestProto header = Objects.requireNonNull(PeerNetwork.header(body));
        return new Message(kindOf(body), false, header.getRequestorId().toStringUtf8(),
                header.getReplyId().toStringUtf8(), body);
    }

    /** Returns the reply to this request. */
    Message reply(Object replyBody) {
        return new Message(kind, true, to, from, replyBody);
    }

    private static Kind kindOf(Object request) {
        return switch (request) {
            case AppendEntriesRequestProto append -> append.getEntriesCount() > 0 ? Kind.APPEND : Kind.HEARTBEAT;
            case RequestVoteRequestProto vote when PeerTimeouts.isPing(vote.getServerRequest()) -> Kind.PING;
            case RequestVoteRequestProto vote -> vote.getPreVote() ? Kind.PRE_VOTE : Kind.VOTE;
            case InstallSnapshotRequestProto _ -> Kind.SNAPSHOT_CHUNK;
            default -> Kind.TRANSFER;
        };
    }

    @Override
    public String toString() {
        return from + " > " + to + " " + kind + (isReply ? " reply " : " ") + describeBody();
    }

    private String describeBody() {
        return switch (body) {
            case AppendEntriesRequestProto append -> describe(append);
            case AppendEntriesReplyProto reply -> "term " + reply.getTerm() + " #" + reply.getServerReply().getCallId()
                    + " " + reply.getResult() + " next " + reply.getNextIndex() + " match " + reply.getMatchIndex()
                    + " commit " + reply.getFollowerCommit();
            case RequestVoteRequestProto vote ->
                    "term " + vote.getCandidateTerm() + " last " + describe(vote.getCandidateLastEntry());
            case RequestVoteReplyProto reply -> "term " + reply.getTerm()
                    + (reply.getServerReply().getSuccess() ? " granted" : " denied")
                    + (reply.getShouldShutdown() ? " SHUTDOWN" : "");
            case InstallSnapshotRequestProto install -> describe(install);
            case InstallSnapshotReplyProto reply ->
                    "term " + reply.getTerm() + " " + reply.getResult() + " chunk " + reply.getRequestIndex();
            default -> "";
        };
    }

    private static String describe(AppendEntriesRequestProto append) {
        StringBuilder text = new StringBuilder("term " + append.getLeaderTerm() + " #"
                + append.getServerRequest().getCallId() + " previous " + describe(append.getPreviousLog()) + " commit "
                + append.getLeaderCommit() + (append.getInitializing() ? " initializing" : ""));
        for (LogEntryProto entry : append.getEntriesList()) {
            text.append(" [").append(describe(entry)).append(']');
        }
        return text.toString();
    }

    private static String describe(InstallSnapshotRequestProto install) {
        InstallSnapshotRequestProto.SnapshotChunkProto chunk = install.getSnapshotChunk();
        String text = "term " + install.getLeaderTerm() + " snapshot " + describe(chunk.getTermIndex()) + " chunk "
                + chunk.getRequestIndex() + (chunk.getDone() ? " done" : "");
        return install.hasLastRaftConfigurationLogEntryProto()
                ? text + " [" + describe(install.getLastRaftConfigurationLogEntryProto()) + "]"
                : text;
    }

    private static String describe(LogEntryProto entry) {
        String position = entry.getTerm() + ":" + entry.getIndex();
        return entry.hasConfigurationEntry() ? position + " " + VoterSet.of(entry) : position;
    }

    private static String describe(TermIndexProto position) {
        return position.getTerm() + ":" + position.getIndex();
    }
}
