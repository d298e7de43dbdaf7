package dev.mure.manager.replication.raft;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.mure.manager.replication.raft.history.HistoryGate;
import dev.mure.manager.replication.raft.voters.PeerResponses;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.replication.raft.voters.Voters;
import dev.mure.manager.replication.raft.workarounds.FollowerCommits;
import dev.mure.manager.replication.raft.workarounds.PeerNameResolver;
import dev.mure.manager.replication.raft.workarounds.PeerTimeouts;
import dev.mure.node.Deadline;
import dev.mure.v1.ManagerHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.ElectionControl;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.LifeCycle;

/** A narrow facade over the Ratis server in this process. Thread-safe. */
final class LocalRaftServer implements LogDamageDetector.Log, AutoCloseable {

    static {
        keepRatisFromExiting();
        PeerNameResolver.register();
    }

    private static final Duration SELF_SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration SHUTDOWN_POLL_INTERVAL = Duration.ofMillis(5);

    private final RaftServer server;
    private final RaftServer.Division division;
    private final FollowerCommits followerCommits;
    /** The division, used directly for writes: the server would hand each write to another thread and wait for it. */
    private final RaftClientAsynchronousProtocol writeProtocol;
    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();

    private LocalRaftServer(RaftServer server, RaftServer.Division division, FollowerCommits followerCommits) {
        this.server = server;
        this.division = division;
        this.followerCommits = followerCommits;
        this.writeProtocol = (RaftClientAsynchronousProtocol) division;
    }

    /**
     * Builds a server; {@link #start} starts it.
     *
     * @param group only this member for a new cluster; may be empty for a restart (the stored configuration applies) or
     *     a join
     */
    static LocalRaftServer build(RaftPeerId id, RaftGroup group, StateMachine stateMachine, RaftProperties properties,
            Parameters parameters, FollowerCommits followerCommits) throws IOException {
        RaftServer server = RaftServer.newBuilder()
                .setServerId(id)
                .setGroup(group)
                .setStateMachine(stateMachine)
                .setProperties(properties)
                .setParameters(parameters)
                // The default option fails if the directory exists; RECOVER also creates a missing one.
                .setOption(RaftStorage.StartupOption.RECOVER)
                .build();
        try {
            return new LocalRaftServer(server, server.getDivision(group.getGroupId()), followerCommits);
        } catch (IOException e) {
            server.close();
            throw e;
        }
    }

    void start() throws IOException {
        try {
            server.start();
        } catch (CompletionException | ExitUtils.ExitException e) {
            throw new IOException(e.getCause() == null ? e : e.getCause());
        }
    }

    String peerId() {
        return server.getId().toString();
    }

    /** Appends a proposal to the log; returns once its position is fixed or Ratis has rejected it. */
    CompletableFuture<RaftClientReply> append(Proposal proposal) {
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(clientId)
                .setServerId(server.getId())
                .setGroupId(division.getMemberId().getGroupId())
                .setCallId(callIds.incrementAndGet())
                .setMessage(proposal)
                .setType(RaftClientRequest.writeRequestType())
                .build();
        return submit(() -> writeProtocol.submitClientRequestAsync(request));
    }

    /**
     * Returns the term in which this member is the leader and has applied all earlier committed entries; empty if there
     * is none.
     */
    OptionalLong readyTerm() {
        DivisionInfo info = division.getInfo();
        long before = info.getCurrentTerm();
        boolean ready = divisionState() == LifeCycle.State.RUNNING && info.isLeader() && info.isLeaderReady();
        // Leadership ends before the term changes, so a term that is the same before and after the check is the ready
        // one.
        return ready && info.getCurrentTerm() == before ? OptionalLong.of(before) : OptionalLong.empty();
    }

    MemberRole role() {
        return switch (division.getInfo().getCurrentRole()) {
            case LEADER -> MemberRole.LEADER;
            case CANDIDATE -> MemberRole.CANDIDATE;
            case FOLLOWER, UNRECOGNIZED -> MemberRole.FOLLOWER;
            case LISTENER -> MemberRole.LISTENER;
        };
    }

    RaftStats stats() {
        return new RaftStats(division.getMemberId().toString());
    }

    /** Returns the directory of the log segments. */
    Path logDirectory() {
        return division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    }

    long currentTerm() {
        return division.getInfo().getCurrentTerm();
    }

    Optional<String> leaderPeerId() {
        return Optional.ofNullable(division.getInfo().getLeaderId()).map(RaftPeerId::toString);
    }

    /** Returns the time since each follower's last response; lists no followers if this member is not the leader. */
    PeerResponses peerResponses() {
        RoleInfoProto role = roleInfo();
        Map<String, Duration> silence = new HashMap<>();
        for (ServerRpcProto follower : role.getLeaderInfo().getFollowerInfoList()) {
            silence.put(follower.getId().getId().toStringUtf8(), Duration.ofMillis(follower.getLastRpcElapsedTimeMs()));
        }
        return new PeerResponses(peerId(), silence, Duration.ofMillis(role.getRoleElapsedTimeMs()));
    }

    /**
     * Returns the age of the oldest heartbeat: on the leader, the last response of any follower; on a follower, the
     * leader's last message.
     */
    Duration longestSilence() {
        RoleInfoProto role = roleInfo();
        return Duration.ofMillis(role.getLeaderInfo().getFollowerInfoList().stream()
                .mapToLong(ServerRpcProto::getLastRpcElapsedTimeMs)
                .max()
                .orElse(role.getFollowerInfo().getLeaderInfo().getLastRpcElapsedTimeMs()));
    }

    /** Returns each member's commit index, as reported in its last response. */
    Map<String, Long> commitIndexes() {
        Map<String, Long> indexes = new HashMap<>();
        for (CommitInfoProto info : division.getCommitInfos()) {
            indexes.merge(info.getServer().getId().toStringUtf8(), info.getCommitIndex(), Math::max);
        }
        if (role() == MemberRole.LEADER) {
            indexes.replaceAll((peerId, highest) -> followerCommits.of(peerId).orElse(highest));
        }
        return indexes;
    }

    boolean isReceivingSnapshot(String peerId) {
        return followerCommits.isReceivingSnapshot(peerId);
    }

    Voters voters() {
        RaftConfiguration configuration = division.getRaftConf();
        return new Voters(voters(configuration.getCurrentPeers()), voters(configuration.getPreviousPeers()),
                configuration.getLogEntryIndex());
    }

    @Override
    public long commitIndex() {
        return division.getRaftLog().getLastCommittedIndex();
    }

    @Override
    public long snapshotIndex() {
        return division.getRaftLog().getSnapshotIndex();
    }

    /**
     * Raises the commit index, so that the log is applied as far as this member had applied it before. Ratis would
     * otherwise wait for a leader's commit index, and until then the state would be that of the latest snapshot, which
     * may lack the other members.
     */
    void restoreCommitIndex(long index) {
        boolean _ = division.getRaftLog().updateCommitIndex(index, currentTerm(), false);
    }

    /** Returns the log index up to which the log is flushed to this member's disk. */
    long flushIndex() {
        return division.getRaftLog().getFlushIndex();
    }

    @Override
    public Optional<TermIndex> lastEntry() {
        return Optional.ofNullable(division.getRaftLog().getLastEntryTermIndex())
                .or(() -> Optional.ofNullable(division.getStateMachine().getLatestSnapshot())
                        .map(SnapshotInfo::getTermIndex));
    }

    boolean isRunning() {
        return !divisionState().isClosingOrClosed();
    }

    ElectionControl electionControl() {
        return new ElectionControl(division);
    }

    LifeCycle.State divisionState() {
        LifeCycle.State serverState = server.getLifeCycleState();
        return serverState.isClosingOrClosed() ? serverState : division.getInfo().getLifeCycleState();
    }

    /**
     * Opens the connection to a peer, if there is none, and announces this member's election timeout and history.
     * Blocks until the response arrives.
     *
     * @return the peer's history
     * @throws IOException also if the response has no history
     */
    ManagerHistory ping(String peerId, ManagerHistory history) throws IOException {
        Duration electionTimeout = Duration.ofMillis(division.properties().minRpcTimeoutMs());
        return HistoryGate.historyIn(server.getServerRpc()
                .requestVote(HistoryGate.attach(PeerTimeouts.ping(peerId(), peerId, electionTimeout), history)))
                .orElseThrow(() -> new IOException("manager " + peerId + " reported no history"));
    }

    @Override
    public Optional<TermIndex> entryAt(long index) {
        return Optional.ofNullable(division.getRaftLog().getTermIndex(index))
                .or(() -> Optional.ofNullable(division.getStateMachine().getLatestSnapshot())
                        .map(SnapshotInfo::getTermIndex)
                        .filter(last -> last.getIndex() == index));
    }

    /** Recreates the connection to a peer. Blocks until the old connection is closed. */
    void reconnect(String peerId, Exception reason) {
        server.getServerRpc().handleException(RaftPeerId.valueOf(peerId), reason, true);
    }

    /** Steps down without naming a successor. */
    CompletableFuture<RaftClientReply> stepDown(Duration timeout) {
        return submit(() -> server.transferLeadershipAsync(new TransferLeadershipRequest(clientId, server.getId(),
                division.getMemberId().getGroupId(), callIds.incrementAndGet(), null, timeout.toMillis())));
    }

    CompletableFuture<RaftClientReply> transferLeadership(String peerId, Duration timeout) {
        return submit(() -> server.transferLeadershipAsync(
                new TransferLeadershipRequest(clientId, server.getId(), division.getMemberId().getGroupId(),
                        callIds.incrementAndGet(), RaftPeerId.valueOf(peerId), timeout.toMillis())));
    }

    CompletableFuture<RaftClientReply> addVoter(Voter voter) {
        SetConfigurationRequest.Arguments arguments = SetConfigurationRequest.Arguments.newBuilder()
                .setServersInNewConf(List.of(toRaftPeer(voter)))
                .setMode(SetConfigurationRequest.Mode.ADD)
                .build();
        return submit(() -> server.setConfigurationAsync(new SetConfigurationRequest(clientId, server.getId(),
                division.getMemberId().getGroupId(), callIds.incrementAndGet(), arguments)));
    }

    /** Removes a voter, provided that the voters are still {@code expected}. */
    CompletableFuture<RaftClientReply> removeVoter(Set<Voter> expected, String peerId) {
        List<RaftPeer> remaining = expected.stream()
                .filter(voter -> !voter.peerId().equals(peerId))
                .map(LocalRaftServer::toRaftPeer)
                .toList();
        SetConfigurationRequest.Arguments arguments = SetConfigurationRequest.Arguments.newBuilder()
                .setServersInCurrentConf(expected.stream().map(LocalRaftServer::toRaftPeer).toList())
                .setServersInNewConf(remaining)
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .build();
        return submit(() -> server.setConfigurationAsync(new SetConfigurationRequest(clientId, server.getId(),
                division.getMemberId().getGroupId(), callIds.incrementAndGet(), arguments)));
    }

    private static RaftPeer toRaftPeer(Voter voter) {
        return RaftPeer.newBuilder().setId(voter.peerId()).setAddress(voter.address()).build();
    }

    /** Makes Ratis fetch the latest snapshot from the state machine and purge the log that it covers. */
    CompletableFuture<RaftClientReply> adoptSnapshot(Duration timeout) {
        long anyGap = 1;
        return submit(() -> server.snapshotManagementAsync(SnapshotManagementRequest.newCreate(clientId, server.getId(),
                division.getMemberId().getGroupId(), callIds.incrementAndGet(), timeout.toMillis(), anyGap)));
    }

    /** Closes the server and waits for Ratis' threads. */
    @Override
    public void close() {
        try {
            server.close();
        } catch (IOException e) {
            throw new IllegalStateException("the Ratis server did not close", e);
        }
        // Ratis returns at once from a division that is already closing itself, and may still be writing.
        Deadline deadline = Deadline.after(SELF_SHUTDOWN_TIMEOUT);
        while (division.getInfo().getLifeCycleState() == LifeCycle.State.CLOSING && !deadline.isExpired()) {
            Uninterruptibles.sleepUninterruptibly(SHUTDOWN_POLL_INTERVAL);
        }
    }

    private RoleInfoProto roleInfo() {
        try {
            return division.getInfo().getRoleInfoProto();
        } catch (IllegalStateException e) {
            // Ratis asserts that a leader's term is the current term, which has just changed.
            return RoleInfoProto.getDefaultInstance();
        }
    }

    private static Set<Voter> voters(Collection<RaftPeer> peers) {
        return peers.stream()
                .map(peer -> new Voter(peer.getId().toString(), peer.getAddress()))
                .collect(Collectors.toUnmodifiableSet());
    }

    private interface Call {
        CompletableFuture<RaftClientReply> invoke() throws IOException;
    }

    /**
     * Ratis reports failures in three ways: by throwing, in the future, and in the reply. Converts a thrown failure
     * into a failed future.
     */
    private static CompletableFuture<RaftClientReply> submit(Call call) {
        try {
            return call.invoke();
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Ratis exits the process if it cannot bind its port, and installs itself as the default uncaught exception
     * handler. Disables both, because they are the application's decisions.
     */
    private static void keepRatisFromExiting() {
        Thread.UncaughtExceptionHandler originalHandler = Thread.getDefaultUncaughtExceptionHandler();
        ExitUtils.disableSystemExit();
        Thread.setDefaultUncaughtExceptionHandler(originalHandler);
    }
}
