package dev.mure.manager.replication.raft.defects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.FreePorts;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.Reflection;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.TestKeys;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.SnapshotFile;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;

/**
 * One real member, whose peers the test plays message by message. Peer {@code a} leads the odd terms, and {@code b} the
 * even ones. The member's timeouts outlast a test, so only the test decides the order of events.
 */
final class ScriptedGroup implements AutoCloseable {

    /** Stands for the real member in lists of voters. */
    static final String SELF = "self";
    static final List<String> THREE = List.of(SELF, "a", "b");
    static final List<String> FOUR = List.of(SELF, "a", "b", "c");
    static final List<String> FIVE = List.of(SELF, "a", "b", "c", "d");
    /** The position of the first entry, which lists the voters. */
    static final TermIndex FIRST = TermIndex.valueOf(1, 0);

    private final Path dir;
    private final TestCluster cluster;
    private final ScriptedVoters peers = new ScriptedVoters(FreePorts.next());
    private RaftMember member;

    /** Starts the member with a first, committed entry that lists these voters. */
    ScriptedGroup(Path dir, List<String> voters) throws Exception {
        this(dir, voters, TestCluster::withLongTimeouts);
    }

    /** Starts a member whose election timer runs out during the test. */
    ScriptedGroup(Path dir, List<String> voters, Duration electionTimeout) throws Exception {
        this(dir, voters, settings -> settings.withElectionTimeout(electionTimeout, electionTimeout.multipliedBy(2)));
    }

    private ScriptedGroup(Path dir, List<String> voters, UnaryOperator<RaftSettings> timeouts) throws Exception {
        this.dir = dir;
        cluster = new TestCluster(dir, timeouts, _ -> {});
        member = cluster.startJoiner("n0", UUID.randomUUID());
        AppendEntriesRequestProto first = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header(leaderOf(1)))
                .setLeaderTerm(1)
                .addEntries(membership(FIRST, voters))
                .setInitializing(!voters.contains(SELF))
                .build();
        assertThat(server().appendEntries(first).getResult()).isEqualTo(AppendResult.SUCCESS);
        awaitApplied(0);
    }

    RaftMember member() {
        return member;
    }

    /** Returns the peers' side of the member's own elections. */
    ScriptedVoters peers() {
        return peers;
    }

    RaftLog log() {
        return Reflection.division(member).getRaftLog();
    }

    Path dataDir() {
        return settings().dataDir();
    }

    Path logDir() {
        return member.identity().groupDir(settings()).resolve("current");
    }

    /** Returns the voters as the member knows them. */
    List<String> voters() {
        return member.voters().stream().map(Voter::peerId).map(id -> id.equals(member.peerId()) ? SELF : id).toList();
    }

    void awaitApplied(long index) {
        TestCluster.awaitTrue("entry " + index + " is applied", () -> member.feed().logIndex() >= index);
    }

    void stop() {
        cluster.stop(member);
    }

    /** Stops the member once a received snapshot has replaced all segments of its log. */
    void stopAfterPurge() {
        await("the purge").atMost(TestCluster.TIMEOUT).pollInterval(Duration.ofMillis(5)).until(() -> Directories
                .list(logDir()).stream().noneMatch(file -> String.valueOf(file.getFileName()).startsWith("log_")));
        stop();
    }

    void restart() throws Exception {
        stop();
        member = cluster.restart(member);
    }

    static TermIndex at(long term, long index) {
        return TermIndex.valueOf(term, index);
    }

    /** Returns writes of one term, from the first index to the last. */
    static List<LogEntryProto> writes(long term, long first, long last) {
        return LongStream.rangeClosed(first, last).mapToObj(index -> write(at(term, index))).toList();
    }

    static LogEntryProto write(TermIndex position) {
        return entry(position).setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                .setClientId(ClientId.randomId().toByteString())
                .setLogData(TestKeys.codec().encode(TestCluster.put(position.getTerm(), "n", "name"))))
                .build();
    }

    LogEntryProto membership(TermIndex position, List<String> voters) {
        return jointMembership(position, List.of(), voters);
    }

    LogEntryProto jointMembership(TermIndex position, List<String> oldVoters, List<String> newVoters) {
        return entry(position).setConfigurationEntry(RaftConfigurationProto.newBuilder()
                .addAllOldPeers(oldVoters.stream().map(this::peer).toList())
                .addAllPeers(newVoters.stream().map(this::peer).toList()))
                .build();
    }

    /** Sends entries from the leader of a term, without committing them, and waits for the reply. */
    AppendResult append(long term, TermIndex previous, List<LogEntryProto> entries) throws IOException {
        return server().appendEntries(appendRequest(term, previous).addAllEntries(entries).build()).getResult();
    }

    /** Sends a heartbeat from the leader of a term, whose log ends with this entry and is all committed. */
    AppendResult commit(long term, TermIndex last) throws IOException {
        return server().appendEntries(appendRequest(term, last).setLeaderCommit(last.getIndex()).build()).getResult();
    }

    /** Requests the member's vote, and returns true if it is granted. */
    boolean vote(String candidate, long term, TermIndex candidatesLastEntry) throws IOException {
        return server().requestVote(RequestVoteRequestProto.newBuilder()
                .setServerRequest(header(candidate))
                .setCandidateTerm(term)
                .setCandidateLastEntry(candidatesLastEntry.toProto())
                .build()).getServerReply().getSuccess();
    }

    /** Asks the member to take over from the leader whose log ends with this entry. */
    void transferLeadership(TermIndex last) throws IOException {
        assertThat(server().startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(header(leaderOf(last.getTerm())))
                .setLeaderLastEntry(last.toProto())
                .build()).getServerReply().getSuccess()).isTrue();
    }

    /** Sends a whole snapshot from the leader of its term, which has this membership. */
    InstallSnapshotResult installSnapshot(TermIndex position, LogEntryProto membership) throws IOException {
        return sendChunk(position, membership, true);
    }

    /** Sends only the first chunk of such a snapshot. */
    InstallSnapshotResult beginSnapshot(TermIndex position, LogEntryProto membership) throws IOException {
        return sendChunk(position, membership, false);
    }

    private InstallSnapshotResult sendChunk(TermIndex position, LogEntryProto membership, boolean done)
            throws IOException {
        Path file = dir.resolve("snapshot." + position.getTerm() + "_" + position.getIndex());
        ByteBuffer digest = SnapshotFile.write(file, ClusterState.empty(), position, TestKeys.fresh()).getDigest();
        return server().installSnapshot(InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(header(leaderOf(position.getTerm())))
                .setLeaderTerm(position.getTerm())
                .setLastRaftConfigurationLogEntryProto(membership)
                .setSnapshotChunk(SnapshotChunkProto.newBuilder()
                        .setRequestId(UUID.randomUUID().toString())
                        .setTermIndex(position.toProto())
                        .setDone(done)
                        .addFileChunks(FileChunkProto.newBuilder()
                                .setFilename("sm/" + file.getFileName())
                                .setData(ByteString.copyFrom(Files.readAllBytes(file)))
                                .setFileDigest(ByteString.copyFrom(digest))
                                .setDone(done)))
                .build()).getResult();
    }

    private AppendEntriesRequestProto.Builder appendRequest(long term, TermIndex previous) {
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header(leaderOf(term)))
                .setLeaderTerm(term)
                .setPreviousLog(previous.toProto());
    }

    private RaftRpcRequestProto header(String sender) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(ByteString.copyFromUtf8(sender))
                .setReplyId(ByteString.copyFromUtf8(member.peerId()))
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.valueOf(member.identity().groupId())))
                .build();
    }

    private RaftPeerProto peer(String name) {
        boolean isSelf = name.equals(SELF);
        return RaftPeerProto.newBuilder()
                .setId(ByteString.copyFromUtf8(isSelf ? member.peerId() : name))
                .setAddress(isSelf ? settings().advertisedAddress() : peers.address())
                .build();
    }

    private static LogEntryProto.Builder entry(TermIndex position) {
        return LogEntryProto.newBuilder().setTerm(position.getTerm()).setIndex(position.getIndex());
    }

    private static String leaderOf(long term) {
        return term % 2 == 1 ? "a" : "b";
    }

    private RaftSettings settings() {
        return cluster.settingsOf(member);
    }

    private RaftServer server() {
        return Reflection.division(member).getRaftServer();
    }

    @Override
    public void close() {
        peers.close();
        cluster.close();
    }
}
