package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.LogCipher;
import dev.mure.manager.replication.raft.disk.AppliedIndexFile;
import dev.mure.manager.replication.raft.disk.DiskUsage;
import dev.mure.manager.replication.raft.disk.EntryCodec;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.RatisProperties;
import dev.mure.manager.replication.raft.disk.RecoveryMarker;
import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.replication.raft.disk.VotersFile;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.replication.raft.history.HistoryGate;
import dev.mure.manager.replication.raft.history.PeerHistories;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.replication.raft.workarounds.ConnectionCloseNotifier;
import dev.mure.manager.replication.raft.workarounds.FailedCallNotifier;
import dev.mure.manager.replication.raft.workarounds.FollowerCommits;
import dev.mure.manager.replication.raft.workarounds.PeerRpc;
import dev.mure.manager.replication.raft.workarounds.PeerTimeouts;
import dev.mure.manager.replication.raft.workarounds.RecipientCheck;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * This manager's member of the Raft group. Once created by {@link RaftBootstrap}, it takes part in elections, applies
 * committed entries, and leads when elected. This class wires, starts and stops the components. Thread-safe.
 */
public final class RaftMember implements AutoCloseable {

    /** Bounds the time for which the leader's entries wait for the replay of the log. */
    private static final Duration REPLAY_TIMEOUT = Duration.ofMinutes(1);

    private final RaftIdentity identity;
    private final RaftSettings settings;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final FatalErrorSignal fatalSignal = new FatalErrorSignal();
    private final LongAdder leaderChanges = new LongAdder();
    private final ColdStartDetector coldStart = new ColdStartDetector();
    private final PeerTimeouts peerTimeouts = new PeerTimeouts();
    private final PeerHistories histories;
    private final DataKeys keys;
    private final EntryCodec codec;
    private final StateFeed feed;
    private final SnapshotDirectory snapshotDirectory;
    private final SnapshotWriter snapshotWriter;
    private final AppliedIndexFile appliedIndex;
    private final LocalRaftServer server;
    private final LogDamageDetector damageDetector;
    private final LeaderTerms leadership;
    private final LeaderWatchdog watchdog;
    private final EarlyElection earlyElection;
    private final RaftSupervisor supervisor;
    private final PeerConnections connections;
    private final VoterHealth voterHealth;
    private final VoterChanges voterChanges;
    private final ScheduledExecutorService scheduler =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("raft-deadlines").daemon().factory());

    /** Creates the member; {@link #start} starts it. */
    RaftMember(RaftSettings settings, RaftIdentity identity, List<RaftPeer> initialMembers,
            RaftEnvironment environment)
            throws IOException {
        this.settings = settings;
        this.identity = identity;
        feed = new StateFeed(environment.nanoTime());
        codec = new EntryCodec(new LogCipher(environment.keys()));
        snapshotDirectory = new SnapshotDirectory(settings.snapshots().retained(), environment.keys());
        snapshotWriter =
                new SnapshotWriter(settings.snapshots(), snapshotDirectory, this::adoptSnapshot, this::commitIndex,
                        environment.nanoTime());
        RaftProperties properties = RatisProperties.of(settings);
        environment.tuning().accept(properties);
        keys = environment.keys();
        appliedIndex = AppliedIndexFile.open(settings, identity, fatalSignal::raiseWriteFailure);
        histories = new PeerHistories(new HistoryMember(appliedIndex.recorded().getIndex()), System::nanoTime);
        Parameters parameters = new Parameters();
        FollowerCommits followerCommits = new FollowerCommits();
        PeerRpc.configure(properties, parameters, peerTimeouts, followerCommits);
        GrpcConfigKeys.Server.setServicesCustomizer(parameters, new ConnectionCloseNotifier(this::onConnectionClosed,
                new FailedCallNotifier(this::onPeerCallFailed, new RecipientCheck(identity.peerId(),
                        peerTimeouts.recorder(new HistoryGate(histories, environment.services()))))));
        environment.tls().ifPresent(tls -> GrpcConfigKeys.TLS.setConf(parameters, tls.config()));
        server = LocalRaftServer.build(RaftPeerId.valueOf(identity.peerId()),
                RaftGroup.valueOf(RaftGroupId.valueOf(identity.groupId()), initialMembers),
                new ReplicatedState(Applier::apply, codec, environment.keys(), feed, snapshotDirectory, snapshotWriter,
                        fatalSignal,
                        appliedIndex.recorded(), new Observer()),
                properties, parameters, followerCommits);
        damageDetector = new LogDamageDetector(server);
        leadership = new LeaderTerms(server, this::openTerm);
        watchdog = new LeaderWatchdog(server, settings.electionTimeoutMax());
        earlyElection = new EarlyElection(server);
        supervisor = new RaftSupervisor(server, settings, feed, appliedIndex, fatalSignal, damageDetector, histories);
        connections = new PeerConnections(server, histories, supervisor::onRemoved);
        voterHealth = new VoterHealth(server, leadership, settings);
        voterChanges = new VoterChanges(server, leadership, voterHealth, settings);
    }

    /** Returns once the member is listening. Closes a member that cannot start. */
    void start() throws IOException, RaftStartException {
        try {
            server.start();
        } catch (IOException e) {
            Optional<FatalReason> reason = fatalSignal.reason();
            close();
            if (reason.isPresent()) {
                throw new RaftStartException(reason.get().message(), e, reason.get().kind().exitCode());
            }
            throw e;
        }
        requireSameAddress();
        server.restoreCommitIndex(appliedIndex.recorded().getIndex());
        snapshotWriter.start();
        leadership.start();
        earlyElection.start();
        supervisor.start();
        connections.refresh();
    }

    /**
     * Rejects an address change: the peers would keep using the old address, and Ratis does not treat a new address
     * under the same id as a configuration change.
     */
    private void requireSameAddress() throws RaftStartException {
        Optional<String> oldAddress = server.voters()
                .find(peerId())
                .map(Voter::address)
                .filter(address -> !address.equals(settings.advertisedAddress()));
        if (oldAddress.isPresent()) {
            boolean isOnlyVoter = server.voters().current().size() == 1;
            close();
            throw new RaftStartException("this manager, " + peerId() + ", is a member at " + oldAddress.get()
                    + " and can't move to " + settings.advertisedAddress()
                    + (isOnlyVoter
                            ? " by itself: move it with 'mure manager recover --force-new-cluster --advertise HOST', then"
                                    + " start it"
                            : ": demote it on another manager ('mure node demote'), start it with --join and"
                                    + " all other managers, and promote it again"));
        }
    }

    public RaftIdentity identity() {
        return identity;
    }

    /** Returns the Raft id, {@code <node id>-<incarnation>}. */
    public String peerId() {
        return identity.peerId();
    }

    /** Returns this member's last entry, committed or not. */
    Optional<TermIndex> lastEntry() {
        return server.lastEntry();
    }

    public RecoveryMarker recoveryMarker() {
        return new RecoveryMarker(settings);
    }

    /**
     * Returns the highest Raft term that this member has seen, which never decreases. This is the value that a
     * {@link TermProbe} queries.
     */
    public long currentTerm() {
        return server.currentTerm();
    }

    public MemberRole role() {
        return server.role();
    }

    /**
     * Returns the number of times that a new leader, including this member, has been seen since the process started.
     */
    public long leaderChanges() {
        return leaderChanges.sum();
    }

    /** True if no leader that this process has seen has written anything yet. */
    public boolean isColdStart() {
        return coldStart.isColdStart();
    }

    /** Returns Ratis' metrics for this member. */
    public RaftStats stats() {
        return server.stats();
    }

    /**
     * Returns the size of this member's log and latest snapshot.
     *
     * @throws IOException if the directory cannot be read
     */
    public DiskUsage diskUsage() throws IOException {
        return DiskUsage.measure(server.logDirectory(), snapshotDirectory.newest());
    }

    /** Returns the log index of this member's last entry, committed or not; -1 if it has none. */
    public long lastIndex() {
        return server.lastEntry().map(TermIndex::getIndex).orElse(-1L);
    }

    /** Returns the current leader, as known to this member. */
    public Optional<String> leaderPeerId() {
        return server.leaderPeerId();
    }

    /** Returns the histories of this and the other members. */
    public PeerHistories histories() {
        return histories;
    }

    /**
     * Returns the applied state for another voter to continue from.
     *
     * @throws IOException if that member is not a voter, or the state is changing in a way that prevents a copy
     */
    public StateCopy copyFor(String peerId) throws IOException {
        return StateCopy.create(peerId, feed.applied(), server, settings, identity, keys);
    }

    /** Returns the feed of the applied state. */
    public StateFeed feed() {
        return feed;
    }

    /** Adds a listener, and notifies it of a term that is already open. */
    public void addLeadershipListener(LeadershipListener listener) {
        leadership.addListener(listener);
    }

    /** Returns the open term; empty if this member is not the leader. */
    public Optional<LeaderTerm> openTerm() {
        return leadership.openTerm();
    }

    /** Creates a barrier for linearizable reads, which works whenever this member is the leader. */
    public ReadBarrier readBarrier(TermProbe probe) {
        return new ReadBarrier(peerId(), leadership::openTerm, server::voters, server::commitIndex, probe,
                settings.electionTimeoutMax().multipliedBy(4));
    }

    /** Returns the commit index, as known to this member. */
    public long commitIndex() {
        return server.commitIndex();
    }

    public VoterChanges voterChanges() {
        return voterChanges;
    }

    public VoterHealth voterHealth() {
        return voterHealth;
    }

    /** True if the given member is a voter, as known to this member. */
    public boolean isVoter(String peerId) {
        return server.voters().isCurrent(peerId);
    }

    /** Returns the voters, as known to this member; during a membership change, the new set. */
    public Set<Voter> voters() {
        return server.voters().current();
    }

    /** Returns the wall time at which this member became the leader, for display; empty if it is not the leader. */
    public Optional<Instant> leaderSince() {
        return leadership.openSince();
    }

    /**
     * Transfers leadership to the most up-to-date responsive voter, before a planned stop. Stop proposing first:
     * proposals still in flight get an unknown outcome.
     *
     * @return true if this member is no longer the leader
     */
    public boolean transferLeadership(Duration timeout) throws InterruptedException {
        return leadership.transferLeadership(settings.electionTimeoutMax(), timeout);
    }

    /**
     * Returns a future that completes, on a dedicated thread, when this member cannot continue; the process must then
     * exit with the reason's exit code. {@link #close} never completes it.
     */
    public CompletableFuture<FatalReason> fatalError() {
        return fatalSignal.future();
    }

    /** Completes {@link #fatalError} for a reason that was detected outside Raft. */
    public void fail(FatalReason.Kind kind, String message) {
        fatalSignal.raise(kind, message);
    }

    /** Completes {@link #fatalError}, because a file of this member could not be written. */
    public void failWrite(IOException failure) {
        fatalSignal.raiseWriteFailure(failure);
    }

    /** Closes the open term, if any, and stops taking part in the cluster. Waits for Ratis' threads to terminate. */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        fatalSignal.suppress();
        histories.close();
        earlyElection.close();
        leadership.close();
        watchdog.close();
        supervisor.close();
        connections.close();
        snapshotWriter.close();
        server.close();
        appliedIndex.close();
        scheduler.shutdownNow();
    }

    private LeaderTerm openTerm(long number) {
        LeaderTerm term =
                new LeaderTerm(number, settings.commitTimeout(), codec, server::append, scheduler, leadership::wakeUp);
        watchdog.watch(term);
        return term;
    }

    private void onConnectionClosed() {
        earlyElection.onConnectionClosed();
        connections.wakeUp();
        leadership.onConnectionClosed();
    }

    private void onPeerCallFailed() {
        supervisor.requestDiskCheck();
    }

    private void adoptSnapshot(Duration timeout) throws InterruptedException, ExecutionException, TimeoutException {
        RaftClientReply reply = server.adoptSnapshot(timeout).get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        if (!reply.isSuccess()) {
            throw new ExecutionException(reply.getException());
        }
    }

    /** This member, as the exchange of histories sees it. */
    private final class HistoryMember implements PeerHistories.Member {
        private final long appliedBeforeStart;
        private final Deadline replayDeadline = Deadline.after(REPLAY_TIMEOUT);

        HistoryMember(long appliedBeforeStart) {
            this.appliedBeforeStart = appliedBeforeStart;
        }

        @Override
        public String peerId() {
            return identity.peerId();
        }

        @Override
        public ClusterState state() {
            return feed.current();
        }

        @Override
        public boolean isReplaying() {
            return feed.logIndex() < appliedBeforeStart && !replayDeadline.isExpired();
        }

        @Override
        public boolean hasLeader() {
            return leaderPeerId().isPresent();
        }

        @Override
        public boolean isVoter(String peerId) {
            return RaftMember.this.isVoter(peerId);
        }

        @Override
        public boolean isRecoveryPending() {
            return recoveryMarker().exists();
        }

        @Override
        public void pingPeers() {
            connections.wakeUp();
        }
    }

    /** Dispatches the state machine's callbacks to the affected components. */
    private final class Observer implements ReplicatedState.Observer {
        @Override
        public void onLeadershipChanged() {
            leadership.wakeUp();
        }

        @Override
        public void onLeaderFound() {
            leaderChanges.increment();
            coldStart.onLeaderFound(currentTerm());
            leadership.onLeaderFound();
            connections.refresh();
            // A new leader may be about to continue another history than this member's.
            connections.wakeUp();
        }

        @Override
        public void onLeadershipLost() {
            leadership.onLeadershipLost("this manager lost leadership");
        }

        @Override
        public void onApplied(TermIndex entry) {
            appliedIndex.onApplied(entry, server.flushIndex());
        }

        @Override
        public void onWriteApplied(long term) {
            coldStart.onWriteApplied(term);
        }

        @Override
        public void onConfigurationChanged(long term, long index, RaftConfigurationProto configuration)
                throws IOException {
            VotersFile.write(settings, identity, TermIndex.valueOf(term, index), configuration);
            connections.refresh();
        }

        @Override
        public void onLeaderNamed(TermIndex entry) {
            damageDetector.onLeaderNamed(entry);
        }

        @Override
        public boolean isLogDamaged() {
            return damageDetector.isDamaged();
        }

        @Override
        public void onClosed() {
            leadership.onLeadershipLost("this manager stopped");
            supervisor.onServerClosed();
        }
    }
}
