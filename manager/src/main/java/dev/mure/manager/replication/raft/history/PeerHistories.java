package dev.mure.manager.replication.raft.history;

import dev.mure.manager.state.history.History;
import dev.mure.manager.state.history.ManagerHistories;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.ManagerHistory;
import dev.mure.v1.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The histories that the other members report in pings and in their responses to pings. Thread-safe. */
public final class PeerHistories {

    private static final Logger log = LoggerFactory.getLogger(PeerHistories.class);
    /** Long enough for the diverged managers to copy the state, restart and elect a leader. */
    private static final Duration ACCEPTANCE_TIMEOUT = Duration.ofMinutes(1);
    /** A peer has stopped pinging after this time, which allows for one lost ping. */
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    /** The member to which the histories belong. */
    public interface Member {
        String peerId();

        ClusterState state();

        /** True while the member has yet to apply again what it had applied before its start. */
        boolean isReplaying();

        boolean hasLeader();

        boolean isVoter(String peerId);

        /** True while a forced recovery has yet to raise the epoch. */
        boolean isRecoveryPending();

        /** Pings the other voters soon. Must not block. */
        void pingPeers();
    }

    /**
     * @param history empty if the peer has not reported one
     * @param historyExpiry when the history becomes old; a later report without one does not extend that
     */
    private record Report(Optional<ManagerHistory> history, Deadline historyExpiry, long nanos) {}

    private record Acceptance(List<DivergedNode> managers, Deadline expiry) {}

    private final Member member;
    private final LongSupplier nanoTime;
    private final Map<String, Report> reports = new ConcurrentHashMap<>();
    private final Set<String> loggedConflicts = ConcurrentHashMap.newKeySet();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile Optional<Acceptance> uncommitted = Optional.empty();
    private volatile boolean closed;

    /**
     * @param nanoTime monotonic time in nanoseconds
     */
    public PeerHistories(Member member, LongSupplier nanoTime) {
        this.member = member;
        this.nanoTime = nanoTime;
    }

    /** Adds a listener that is called whenever a peer reports a history that is not part of this member's. */
    public void addListener(Runnable listener) {
        listeners.add(listener);
    }

    /** Returns this member's history. */
    public ManagerHistory own() {
        // Read first: the state must be complete if the flag is not set.
        boolean replaying = member.isReplaying();
        ClusterState state = member.state();
        return History.summarize(state, member.peerId())
                .addAllAccepted(uncommittedAcceptance())
                .setReplaying(replaying)
                .setHasLeader(member.hasLeader())
                .setGrpcAddress(state.node(History.nodeIdOf(member.peerId())).orElse(Node.getDefaultInstance())
                        .getManager().getGrpcAddress())
                .build();
    }

    /**
     * Returns the histories of the voters, and of the other managers that keep pinging, unless those are from before a
     * recovery or an accepted loss.
     */
    public ManagerHistories current() {
        ManagerHistory own = own();
        List<ManagerHistory> peers = new ArrayList<>();
        for (Report report : reports.values()) {
            if (report.history().isEmpty()) {
                continue;
            }
            ManagerHistory peer = report.history().get();
            boolean recent = !report.historyExpiry().isExpired();
            boolean superseded = peer.getPosition().getEpoch() < own.getPosition().getEpoch()
                    || member.isRecoveryPending();
            if (member.isVoter(peer.getRaftPeerId()) || (recent && !superseded)) {
                // A silent peer still has its position, but may no longer have a leader.
                peers.add(recent ? peer : peer.toBuilder().clearHasLeader().build());
            }
        }
        peers.sort(Comparator.comparing(ManagerHistory::getRaftPeerId));
        return new ManagerHistories(own, peers);
    }

    /** Records a ping from a peer, or its response to one. */
    public void record(String peerId, ManagerHistory history) {
        reports.put(peerId, newReport(Optional.of(history)));
        History.Verdict verdict = History.ofManager(own(), history);
        if (verdict != History.Verdict.LOST) {
            loggedConflicts.remove(peerId);
        } else if (loggedConflicts.add(peerId)) {
            log.warn("History conflicts with that of manager {}; rejecting its entries and votes: see 'mure explain'",
                    peerId);
        }
        if (verdict != History.Verdict.CONSISTENT) {
            listeners.forEach(Runnable::run);
        }
    }

    /** Records that a peer did not report its history when asked. A history that it reported earlier stays known. */
    public void recordNoHistory(String peerId) {
        reports.merge(peerId, newReport(Optional.empty()),
                (old, latest) -> new Report(old.history(), old.historyExpiry(), latest.nanos()));
    }

    /** Tells the peers soon, because this member's history has changed in a way that they must act on. */
    public void announce() {
        member.pingPeers();
    }

    /** Tells diverged managers to replace their state although no leader can commit that, because it needs them. */
    public void acceptWithoutLeader(List<DivergedNode> managers) {
        uncommitted = Optional.of(new Acceptance(List.copyOf(managers), Deadline.after(ACCEPTANCE_TIMEOUT, nanoTime)));
        announce();
    }

    /** Returns the managers of a recent {@link #acceptWithoutLeader}, until {@link #onAcceptanceCommitted}. */
    public List<DivergedNode> uncommittedAcceptance() {
        return uncommitted.filter(acceptance -> !acceptance.expiry().isExpired()).map(Acceptance::managers)
                .orElse(List.of());
    }

    public void onAcceptanceCommitted() {
        uncommitted = Optional.empty();
        announce();
    }

    /** Waits until the member has the state that it had before its start. */
    public void awaitReplay() throws InterruptedException {
        while (member.isReplaying() && !closed) {
            Thread.sleep(POLL_INTERVAL);
        }
    }

    /** Ends all waits. */
    public void close() {
        closed = true;
    }

    boolean conflictsWith(String peerId) {
        Report report = reports.get(peerId);
        return report != null && report.history().isPresent()
                && History.conflict(History.summarize(member.state(), member.peerId()).build(),
                        report.history().get());
    }

    /**
     * Waits until both histories are known well enough to be compared. A peer that stays silent is taken
     * for one that reports no history.
     *
     * @param maxAge the age up to which the peer's last report is good enough
     */
    public void awaitComparable(String peerId, Duration maxAge, Duration timeout) throws InterruptedException {
        awaitReplay();
        // A joining member has nothing to lose, and exchanges no pings with the leader yet.
        if (isFresh(peerId, maxAge) || History.leadershipOf(member.state()) == 0 || !member.isVoter(member.peerId())) {
            return;
        }
        member.pingPeers();
        Deadline deadline = Deadline.after(timeout);
        while (!isFresh(peerId, maxAge) && !closed) {
            if (deadline.isExpired()) {
                recordNoHistory(peerId);
                return;
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private Report newReport(Optional<ManagerHistory> history) {
        return new Report(history, Deadline.after(REPORT_TIMEOUT, nanoTime), nanoTime.getAsLong());
    }

    private boolean isFresh(String peerId, Duration maxAge) {
        Report report = reports.get(peerId);
        return report != null && nanoTime.getAsLong() - report.nanos() <= maxAge.toNanos();
    }
}
