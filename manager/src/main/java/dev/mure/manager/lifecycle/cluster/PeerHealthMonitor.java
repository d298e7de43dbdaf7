package dev.mure.manager.lifecycle.cluster;

import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.replication.raft.TermProbe;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.node.Deadline;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.Node;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines which managers are unreachable and since when, so that a manager without a leader can report that
 * immediately. While Raft's heartbeats are on time and no connection closes, all managers count as reachable. Otherwise
 * each is probed frequently and independently, because a follower exchanges heartbeats only with the leader.
 *
 * <p>A rare probe also keeps the connections open, so that reaching the next leader needs no handshake. One thread
 * schedules the probes; each runs on its own virtual thread. A manager is unreachable from its first overdue response.
 */
public final class PeerHealthMonitor implements Quorum, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(PeerHealthMonitor.class);

    /** A heartbeat is overdue after this much silence. */
    public static final Duration MAX_SILENCE = Duration.ofSeconds(1);

    /**
     * Also detects the failures that this manager's heartbeats do not show: another follower that falls silent, and a
     * leader that can send but not receive. In the latter case, agents must move before their grace period ends.
     */
    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(4);
    private static final Duration PROBE_INTERVAL = Duration.ofMillis(500);
    /** Shorter, because a client may be waiting for the reason why there is no leader. */
    private static final Duration LEADERLESS_PROBE_INTERVAL = Duration.ofMillis(100);
    private static final Duration PROBE_TIMEOUT = Duration.ofMillis(600);
    /** A joining manager becomes a voter shortly before its servers start listening. */
    private static final Duration JOIN_GRACE = Duration.ofSeconds(5);

    /**
     * The reachability of a manager.
     *
     * @param since the last time at which it was considered reachable; for a joining manager,
     *     the deadline for its first response
     */
    private record PeerStatus(boolean reachable, Instant since) {}

    private final String self;
    private final Supplier<Set<Voter>> voters;
    private final Supplier<Optional<String>> leader;
    private final Supplier<Duration> timeUntilOverdue;
    private final StateFeed feed;
    private final TermProbe probe;
    private final Function<String, Optional<Instant>> stalledSince;
    private final Map<String, PeerStatus> statuses = new ConcurrentHashMap<>();
    private final Set<String> probesInFlight = ConcurrentHashMap.newKeySet();
    private final Semaphore wakeUps = new Semaphore(0);
    private final Thread thread =
            Thread.ofVirtual().name("peer-health").unstarted(new RestartingLoop(this::run, log::error));
    private final Consumer<Boolean> onLeaderKnown;
    private volatile @Nullable Instant leaderLostAt;

    /**
     * Creates a monitor; {@link #start} starts it.
     *
     * @param self this manager's Raft id
     * @param leader the leader's Raft id, if one is known
     * @param timeUntilOverdue the time left until a heartbeat is overdue; zero or negative if one is
     * @param probe any response counts as reachable
     * @param stalledSince by Raft id; a manager that does not advance counts as unreachable
     * @param onLeaderKnown called in every round with true if a leader is known
     */
    public PeerHealthMonitor(String self, Supplier<Set<Voter>> voters, Supplier<Optional<String>> leader,
            Supplier<Duration> timeUntilOverdue, StateFeed feed, TermProbe probe,
            Function<String, Optional<Instant>> stalledSince, Consumer<Boolean> onLeaderKnown) {
        this.self = self;
        this.voters = voters;
        this.leader = leader;
        this.timeUntilOverdue = timeUntilOverdue;
        this.feed = feed;
        this.probe = probe;
        this.stalledSince = stalledSince;
        this.onLeaderKnown = onLeaderKnown;
    }

    public void start() {
        thread.start();
    }

    /** Triggers a round of probes, because a manager may have failed or the leader has changed. Never blocks. */
    public void wakeUp() {
        wakeUps.release();
    }

    private void run() {
        try {
            trackVoters(Duration.ZERO);
            while (true) {
                trackVoters(JOIN_GRACE);
                boolean leaderKnown = reportLeader();
                statuses.keySet().forEach(this::startProbe);
                if (leaderKnown) {
                    awaitNextRound();
                } else {
                    Thread.sleep(LEADERLESS_PROBE_INTERVAL);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns as soon as there is a sign of a failure, or the connections need a keep-alive. */
    private void awaitNextRound() throws InterruptedException {
        Deadline keepAlive = Deadline.after(KEEP_ALIVE_INTERVAL);
        Duration wait = PROBE_INTERVAL;
        while (!wakeUps.tryAcquire(wait.toNanos(), TimeUnit.NANOSECONDS)) {
            wait = keepAlive.remaining(timeUntilOverdue.get());
            if (keepAlive.isExpired() || !wait.isPositive() || !reportLeader() || !isEveryPeerReachable()) {
                return;
            }
            statuses.replaceAll((_, status) -> markStillReachable(status));
        }
        // Lets an election go first, which is more urgent than the probes.
        Thread.sleep(LEADERLESS_PROBE_INTERVAL);
        wakeUps.drainPermits();
    }

    private void trackVoters(Duration grace) {
        Set<String> peers = voters.get().stream().map(Voter::peerId).collect(Collectors.toSet());
        statuses.keySet().retainAll(peers); // Every join creates a new id.
        PeerStatus initial = new PeerStatus(true, Instant.now().plus(grace));
        peers.forEach(peer -> statuses.putIfAbsent(peer, initial));
    }

    /** Returns true if a leader is known. */
    private boolean reportLeader() {
        boolean leaderKnown = leaderlessSince().isEmpty();
        onLeaderKnown.accept(leaderKnown);
        return leaderKnown;
    }

    private boolean isEveryPeerReachable() {
        return statuses.values().stream().allMatch(PeerStatus::reachable);
    }

    private static PeerStatus markStillReachable(PeerStatus previous) {
        Instant now = Instant.now();
        return previous.reachable && previous.since.isBefore(now) ? new PeerStatus(true, now) : previous;
    }

    private void startProbe(String peerId) {
        if (!peerId.equals(self) && probesInFlight.add(peerId)) {
            Thread.ofVirtual().name("peer-health-" + peerId).start(() -> {
                try {
                    long _ = probe.termOf(peerId, PROBE_TIMEOUT);
                    statuses.put(peerId, new PeerStatus(true, Instant.now()));
                } catch (IOException | RuntimeException e) {
                    statuses.computeIfPresent(peerId, (id, previous) -> markUnreachable(previous));
                } finally {
                    probesInFlight.remove(peerId);
                }
            });
        }
    }

    private static PeerStatus markUnreachable(PeerStatus previous) {
        return previous.since.isAfter(Instant.now()) ? previous : new PeerStatus(false, previous.since);
    }

    @Override
    public Optional<String> lossReason() {
        if (leader.get().isPresent()) {
            return Optional.empty();
        }
        Set<Voter> allVoters = voters.get();
        var missing = allVoters.stream()
                .flatMap(voter -> peerUnreachableSince(voter.peerId()).map(since -> describe(voter, since)).stream())
                .toList();
        return missing.isEmpty()
                ? Optional.empty()
                : QuorumLoss.of(allVoters.size(), missing, Instant.now(), ZoneId.systemDefault());
    }

    private QuorumLoss.UnreachableManager describe(Voter voter, Instant since) {
        Optional<Node> node = feed.current()
                .nodes()
                .stream()
                .filter(listed -> listed.getManager().getRaftPeerId().equals(voter.peerId()))
                .findAny();
        return new QuorumLoss.UnreachableManager(node.map(Node::getName).orElse(voter.peerId()),
                node.map(listed -> listed.getManager().getGrpcAddress()).orElse(voter.address()), since);
    }

    @Override
    public Optional<Instant> leaderlessSince() {
        if (leader.get().isPresent()) {
            leaderLostAt = null;
            return Optional.empty();
        }
        Instant since = leaderLostAt;
        if (since == null) {
            since = Instant.now();
            leaderLostAt = since;
        }
        return Optional.of(since);
    }

    @Override
    public Optional<Instant> unreachableSince(String nodeId) {
        return peerIdOf(nodeId).flatMap(peer -> peerUnreachableSince(peer).or(() -> stalledSince.apply(peer)));
    }

    @Override
    public boolean isStalled(String nodeId) {
        return peerIdOf(nodeId).filter(peer -> peerUnreachableSince(peer).isEmpty()).flatMap(stalledSince).isPresent();
    }

    private Optional<String> peerIdOf(String nodeId) {
        return feed.current().node(nodeId).filter(Node::hasManager).map(node -> node.getManager().getRaftPeerId());
    }

    /** A manager is not reported as unreachable before its first response is overdue. */
    private Optional<Instant> peerUnreachableSince(String peerId) {
        return Optional.ofNullable(statuses.get(peerId))
                .filter(status -> !status.reachable)
                .map(PeerStatus::since);
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
