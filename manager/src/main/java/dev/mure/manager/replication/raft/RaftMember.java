package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.disk.AppliedIndexFile;
import dev.mure.manager.replication.raft.disk.DiskUsage;
import dev.mure.manager.replication.raft.disk.EntryCodec;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.RatisProperties;
import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.replication.raft.disk.VotersFile;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.replication.raft.workarounds.RecipientCheck;
import dev.mure.manager.replication.raft.workarounds.PeerRpc;
import dev.mure.manager.replication.raft.voters.PeerResponses;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.replication.encryption.LogCipher;
import dev.mure.manager.state.store.Applier;
import dev.mure.node.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
 * This manager's membership in the cluster. Made by {@link RaftBootstrap}; from then on it takes part in elections, applies what is
 * committed, and leads when it is elected. Thread-safe.
 */
public final class RaftMember implements AutoCloseable {

    /** A follower answers several times in this time while it is alive. */
    private static final Duration ANSWERING = Duration.ofSeconds(1);
    /** Any leader would have been heard within that many of the longest election timeouts. */
    private static final int SILENT_ELECTIONS = 5;
    private static final Duration ADMISSION_POLL = Duration.ofMillis(20);
    private static final String REMOVED =
            "the other managers removed this one: to come back it needs an empty data directory";
    private static final Duration OWN_END = Duration.ofSeconds(5);

    private final RaftIdentity identity;
    private final RaftSettings settings;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final FatalErrorSignal fate = new FatalErrorSignal();
    private final LongAdder leadersFound = new LongAdder();
    private final EntryCodec codec;
    private final StateFeed feed;
    private final SnapshotDirectory directory;
    private final SnapshotWriter snapshots;
    private final AppliedIndexFile applied;
    private final LocalRaftServer server;
    private final LeaderTerms leadership;
    private final LeaderWatchdog watchdog;
    private final RaftSupervisor supervisor;
    private final PeerConnections paths;
    private final VoterChanges membership;
    private final ScheduledExecutorService deadlines =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("raft-deadlines").daemon().factory());

    /** Not started yet. */
    RaftMember(RaftSettings settings, RaftIdentity identity, List<RaftPeer> firstMembers,
            RaftEnvironment environment)
            throws IOException {
        this.settings = settings;
        this.identity = identity;
        feed = new StateFeed(environment.nanoTime());
        codec = new EntryCodec(new LogCipher(environment.keys()));
        directory = new SnapshotDirectory(settings.snapshots().retained(), environment.keys());
        snapshots = new SnapshotWriter(settings.snapshots(), directory, this::adoptSnapshot, this::commitIndex,
                environment.nanoTime());
        RaftProperties properties = RatisProperties.of(settings);
        environment.tuning().accept(properties);
        Parameters parameters = new Parameters();
        PeerRpc.use(properties);
        GrpcConfigKeys.Server.setServicesCustomizer(parameters,
                new RecipientCheck(identity.peerId(), environment.services()));
        environment.tls().ifPresent(tls -> GrpcConfigKeys.TLS.setConf(parameters, tls.config()));
        applied = AppliedIndexFile.open(settings, identity);
        server = LocalRaftServer.build(RaftPeerId.valueOf(identity.peerId()),
                RaftGroup.valueOf(RaftGroupId.valueOf(identity.groupId()), firstMembers),
                new ReplicatedState(Applier::apply, codec, environment.keys(), feed, directory, snapshots, fate,
                        applied.noted(), new Observer()),
                properties, parameters);
        Duration tick = settings.electionTimeoutMin().dividedBy(2);
        leadership = new LeaderTerms(server, this::openTerm, tick);
        watchdog = new LeaderWatchdog(server, leadership, settings.electionTimeoutMax(), tick, environment.nanoTime());
        supervisor = new RaftSupervisor(server, feed, applied, fate,
                settings.electionTimeoutMax().multipliedBy(SILENT_ELECTIONS));
        paths = new PeerConnections(server, () -> fate.die(FatalReason.Kind.REMOVED, REMOVED));
        membership = new VoterChanges(server);
    }

    /** Returns when it listens; a member that can't start is closed. */
    void start() throws IOException, RaftStartException {
        try {
            server.start();
        } catch (IOException e) {
            Optional<FatalReason> reason = fate.reason();
            close();
            if (reason.isPresent()) {
                throw new RaftStartException(reason.get().message(), e, reason.get().kind().exitCode());
            }
            throw e;
        }
        requireSameAddress();
        server.takeAsCommitted(applied.noted().getIndex());
        snapshots.start();
        leadership.start();
        watchdog.start();
        supervisor.start();
        paths.lookAgain();
    }

    /** The others would go on to talk to the old address, and Ratis takes a new one under the same id for no change at all. */
    private void requireSameAddress() throws RaftStartException {
        Optional<String> moved = server.voters()
                .find(peerId())
                .map(Voter::address)
                .filter(address -> !address.equals(settings.advertisedAddress()));
        if (moved.isPresent()) {
            boolean alone = server.voters().current().size() == 1;
            close();
            throw new RaftStartException("this manager, " + peerId() + ", is a member at " + moved.get()
                    + " and can't move to " + settings.advertisedAddress()
                    + (alone
                            ? " by itself: move it with 'mure manager recover --force-new-cluster --advertise HOST', then"
                                    + " start it"
                            : ": start it with its old address, let it leave ('mure swarm leave'), and join again with the"
                                    + " new one"));
        }
    }

    /** Who this member is. */
    public RaftIdentity identity() {
        return identity;
    }

    /** {@code <node id>-<incarnation>}. */
    public String peerId() {
        return identity.peerId();
    }

    /** The newest entry that this member has, committed or not. */
    Optional<TermIndex> lastEntry() {
        return server.lastEntry();
    }

    /** Whether the cluster was made anew out of this member, and its state does not say so yet. */
    public boolean recovered() {
        return ForcedRecovery.isMarked(settings);
    }

    /** Whether it has got another address with that, at which no agent looks for it yet. */
    public boolean moved() throws IOException {
        return ForcedRecovery.isMoved(settings);
    }

    /**
     * The state says that the cluster was made anew.
     *
     * @throws IOException if that can't be noted; it will be said again after the next start
     */
    public void recoveryNoted() throws IOException {
        ForcedRecovery.unmark(settings);
    }

    /** The newest Raft term that this member knows of; never goes back. What a {@link TermProbe} asks for. */
    public long currentTerm() {
        return server.currentTerm();
    }

    /** What this member is now. */
    public MemberRole role() {
        return server.role();
    }

    /** How often somebody was found to lead, this member included, since the process began. */
    public long leadersFound() {
        return leadersFound.sum();
    }

    /** What Ratis measures of this member. */
    public RaftStats figures() {
        return server.figures();
    }

    /**
     * What this member has on disk.
     *
     * @throws IOException if the directory can't be read
     */
    public DiskUsage diskUse() throws IOException {
        return DiskUsage.look(server.logDirectory(), directory.newest());
    }

    /** Log index of the newest entry that this member has, committed or not; −1 if it has none. */
    public long lastIndex() {
        return server.lastEntry().map(TermIndex::getIndex).orElse(-1L);
    }

    /** Who leads, as far as this member knows. */
    public Optional<String> leaderPeerId() {
        return server.leaderPeerId();
    }

    /** The applied state. */
    public StateFeed feed() {
        return feed;
    }

    /** Adds a listener; it is told of a term that is open already. */
    public void onLeadership(LeadershipListener listener) {
        leadership.add(listener);
    }

    /** The term in which this member leads now. */
    public Optional<LeaderTerm> openTerm() {
        return leadership.openTerm();
    }

    /** A way to read what is committed now, for the time when this member leads. */
    public ReadBarrier readBarrier(TermProbe probe) {
        return new ReadBarrier(peerId(), leadership::openTerm, server::voters, server::commitIndex, probe,
                settings.electionTimeoutMax().multipliedBy(4));
    }

    /** Log index up to which this member knows the log to be committed. */
    public long commitIndex() {
        return server.commitIndex();
    }

    /**
     * Makes a joining member a voter; on the leader. Returns when it has caught up, or at once if it is one.
     *
     * @param peerId of a member that runs and waits
     * @param raftAddress its {@code HOST:PORT}
     * @throws NotLeaderException if this member does not lead
     * @throws MembershipException if it does not answer, or is known under another address
     * @throws TimeoutException if it is not done yet; it may be later
     */
    public void admit(String peerId, String raftAddress, Duration timeout)
            throws NotLeaderException, MembershipException, TimeoutException, InterruptedException {
        membership.admit(new Voter(peerId, raftAddress), timeout);
    }

    /**
     * Takes another member out of the voters; on the leader. Returns when that is committed, or at once if it is none.
     *
     * @throws NotLeaderException if this member does not lead, or is the one that is to go
     * @throws MembershipException if the others could not go on without it; nothing changed
     * @throws TimeoutException if it is not done yet; it may be later
     */
    public void release(String peerId, Duration timeout)
            throws NotLeaderException, MembershipException, TimeoutException, InterruptedException {
        if (openTerm().isEmpty()) {
            throw new NotLeaderException("this manager does not lead");
        }
        membership.release(peerId, ANSWERING, timeout);
    }

    /** Why the others could not go on without a voter, as far as this member can see; empty if it does not lead. */
    public Optional<String> removalObstacle(String peerId) throws InterruptedException {
        return membership.removalObstacle(peerId, ANSWERING);
    }

    /** Waits until this member is a voter; returns whether it is. */
    public boolean awaitAdmission(Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.in(timeout);
        while (!isVoter(peerId()) && !deadline.isOver()) {
            Thread.sleep(ADMISSION_POLL);
        }
        return isVoter(peerId());
    }

    /** Whether a member votes, as far as this member knows. */
    public boolean isVoter(String peerId) {
        return voters().stream().anyMatch(voter -> voter.peerId().equals(peerId));
    }

    /** Who votes, as far as this member knows. During a change: the new members. */
    public Set<Voter> voters() {
        return server.voters().current();
    }

    /** The voters that answered within that time, this one included; empty if this member does not lead. */
    public List<String> reachableVoters(Duration within) {
        if (openTerm().isEmpty()) {
            return List.of();
        }
        PeerResponses answers = server.answers();
        return voters().stream()
                .map(Voter::peerId)
                .filter(peer -> answers.from(peer, within))
                .sorted()
                .toList();
    }

    /** Wall time since when this member leads, for display; empty if it does not. */
    public Optional<Instant> leadingSince() {
        return leadership.openSince();
    }

    /** Whether every voter is known to have the log committed so far; never if this member does not lead. */
    public boolean allHave(long logIndex) {
        if (openTerm().isEmpty()) {
            return false;
        }
        Map<String, Long> committed = server.committed();
        return voters().stream().allMatch(voter -> committed.getOrDefault(voter.peerId(), -1L) >= logIndex);
    }

    /** Committed log entries that each other member is not known to have; empty if this member does not lead. */
    public Map<String, Long> lag() {
        if (openTerm().isEmpty()) {
            return Map.of();
        }
        long committed = server.commitIndex();
        Map<String, Long> lag = new HashMap<>();
        server.committed().forEach((peer, index) -> lag.put(peer, Math.max(0, committed - index)));
        return lag;
    }

    /**
     * Makes another member the leader, before a planned stop: the one that has most of the log among those that answer. Whoever proposes
     * should have stopped: what is still on its way has an unknown outcome.
     *
     * @return whether this member no longer leads
     */
    public boolean handOver(Duration timeout) throws InterruptedException {
        return leadership.handOver(settings.electionTimeoutMax(), timeout);
    }

    /**
     * Completed, on a thread of its own, when this member can't go on: the process must end with the reason's exit code. Never
     * completed by {@link #close}.
     */
    public CompletableFuture<FatalReason> died() {
        return fate.died();
    }

    /** Closes the open term, if there is one, and takes no part any more. Waits until Ratis' threads have ended. */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        fate.retire();
        awaitOwnEnd();
        leadership.close();
        watchdog.close();
        supervisor.close();
        paths.close();
        snapshots.close();
        server.close();
        applied.close();
        deadlines.shutdownNow();
    }

    /**
     * After an entry that can't be applied Ratis closes its server by itself. Closed from outside just before that, the thread that
     * applies would never end: it waits to reach the end of the log, and does not apply any more.
     */
    private void awaitOwnEnd() {
        boolean closesItself = fate.reason().map(FatalReason::kind)
                .filter(kind -> kind == FatalReason.Kind.UNSUPPORTED || kind == FatalReason.Kind.APPLY_FAILED
                        || kind == FatalReason.Kind.UNREADABLE)
                .isPresent();
        if (closesItself) {
            try {
                server.awaitOwnEnd(OWN_END);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private LeaderTerm openTerm(long number) {
        return new LeaderTerm(number, settings.commitTimeout(), codec, server::append, deadlines,
                leadership::lookAgain);
    }

    private void adoptSnapshot(Duration timeout) throws InterruptedException, ExecutionException, TimeoutException {
        RaftClientReply reply = server.adoptSnapshot(timeout).get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        if (!reply.isSuccess()) {
            throw new ExecutionException(reply.getException());
        }
    }

    /** What the state machine tells, handed over to whom it concerns. */
    private final class Observer implements ReplicatedState.Observer {
        @Override
        public void leadershipChanged() {
            leadership.lookAgain();
        }

        @Override
        public void leaderFound() {
            leadersFound.increment();
            leadership.leaderFound();
            paths.lookAgain();
        }

        @Override
        public void leadershipLost() {
            leadership.lost("this manager stopped leading");
        }

        @Override
        public void applied(TermIndex entry) {
            applied.applied(entry, server.flushIndex());
        }

        @Override
        public void configured(long term, long index, RaftConfigurationProto configuration) {
            VotersFile.write(settings, identity, TermIndex.valueOf(term, index), configuration);
            paths.lookAgain();
        }

        @Override
        public void closed() {
            leadership.lost("this manager stopped");
            boolean removed = server.voters().logIndex() >= 0 && !isVoter(peerId());
            fate.die(removed ? FatalReason.Kind.REMOVED : FatalReason.Kind.CLOSED,
                    removed
                            ? REMOVED
                            : "Ratis has closed its server. If it does so again, look on another manager whether this one was removed");
        }
    }
}
