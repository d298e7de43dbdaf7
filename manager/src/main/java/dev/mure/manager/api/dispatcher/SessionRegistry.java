package dev.mure.manager.api.dispatcher;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.enrolment.DesiredMembership;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.DivergenceReport;
import dev.mure.v1.Node;
import dev.mure.v1.Session;
import dev.mure.v1.SessionLost;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Tracks the sessions that this manager holds, one per node. Reports a session as lost when the state assigns it to
 * this manager but the manager does not hold it: after a restart, after its stream has ended, or after its opening was
 * committed too late.
 */
final class SessionRegistry {

    private record ManagerList(long index, List<String> addresses) {}

    private final String managerId;
    private final AppliedState applied;
    private final KnownLeader leadership;
    private final ReportQueue reports;
    private final Consumer<DivergenceReport> refusals;
    private final LongSupplier nanoTime;
    private final RouteCache routes = new RouteCache();
    private final SessionTiming timing = new SessionTiming();
    /**
     * All sessions, from the moment their stream opens. {@code byNode} has only the sessions that have identified their
     * node.
     */
    private final Set<AgentSession> all = ConcurrentHashMap.newKeySet();
    private final Map<String, AgentSession> byNode = new ConcurrentHashMap<>();
    /** By node id: the id of the latest session that the agent itself ended. */
    private final Map<String, String> endedByAgent = new ConcurrentHashMap<>();
    /** The nodes whose last session here was ended to tell the agent that it is too old. */
    private final Set<String> toldOfHold = ConcurrentHashMap.newKeySet();
    private final LongAdder opened = new LongAdder();
    private volatile ManagerList managers = new ManagerList(0, List.of());
    private volatile boolean closed;
    /** The leader at the last tick. */
    private volatile Optional<String> leader = Optional.empty();
    private long leaderSeenNanos;
    /**
     * The sessions that began with a newer state than {@code seen}, with its index. If that state is skipped, no
     * difference between two seen states tells what they have to send.
     */
    private final Map<AgentSession, Long> ahead = new HashMap<>();
    /** The state after the last change. Guarded by {@code ahead}. */
    private ClusterState seen = ClusterState.empty();

    SessionRegistry(String managerId, AppliedState applied, KnownLeader leadership, ReportQueue reports,
            Consumer<DivergenceReport> refusals,
            LongSupplier nanoTime) {
        this.managerId = managerId;
        this.applied = applied;
        this.leadership = leadership;
        this.reports = reports;
        this.refusals = refusals;
        this.nanoTime = nanoTime;
        leaderSeenNanos = nanoTime.getAsLong();
    }

    static Status tryAnother(String reason) {
        return Status.UNAVAILABLE.withDescription(reason + ": try another manager");
    }

    RouteCache routes() {
        return routes;
    }

    /** Returns the managers' addresses. Computing them scans all nodes, so the result is cached for all sessions. */
    List<String> managers(ClusterState state) {
        ManagerList cached = managers;
        if (cached.index() != state.index()) {
            cached = new ManagerList(state.index(), DesiredMembership.managers(state));
            managers = cached;
        }
        return cached.addresses();
    }

    KnownLeader leadership() {
        return leadership;
    }

    Consumer<DivergenceReport> refusals() {
        return refusals;
    }

    SessionTiming timing() {
        return timing;
    }

    long nanoTime() {
        return nanoTime.getAsLong();
    }

    int size() {
        return byNode.size();
    }

    int streamCount() {
        return all.size();
    }

    /** Returns the node's session, if this manager holds it. */
    Optional<AgentSession> find(String nodeId) {
        return Optional.ofNullable(byNode.get(nodeId));
    }

    /** Returns the number of sessions opened since the process started. */
    long openedCount() {
        return opened.sum();
    }

    long lastActivityNanos() {
        return all.stream().mapToLong(AgentSession::lastActivityNanos).max().orElse(0);
    }

    /**
     * Registers the session of a newly opened stream, and ends it if this manager is stopping or a limit is exceeded.
     */
    void add(AgentSession session) {
        all.add(session);
        if (closed || all.size() > Limits.SESSIONS) {
            session.end(tryAnother(
                    closed ? "this manager is stopping" : "this manager has " + Limits.SESSIONS + " agents"));
        }
        if (all.stream().filter(other -> other.isSameNodeAs(session)).count() > Limits.STREAMS_PER_NODE) {
            session.end(Status.RESOURCE_EXHAUSTED.withDescription(
                    "this node has " + Limits.STREAMS_PER_NODE + " streams already: is another agent running with its"
                            + " certificate?"));
        }
    }

    /** Registers a session under its node id and ends the node's older session. */
    boolean admit(AgentSession session) {
        AgentSession older = byNode.put(session.nodeId(), session);
        opened.increment();
        if (older != null) {
            older.end(tryAnother("the node opened a newer session"));
        }
        return !session.isEnded();
    }

    /** Alternates for each node, so that the session after a notice lasts, and a restarted agent is told again. */
    boolean isHoldNoticeDue(String nodeId) {
        return !toldOfHold.remove(nodeId) && toldOfHold.add(nodeId);
    }

    /** Unregisters an ended session, and reports it as lost if the state still lists it as held. */
    void remove(AgentSession session) {
        all.remove(session);
        if (session.wasEndedByAgent() && byNode.get(session.nodeId()) == session) {
            // Record this before removing the session, because any thread that finds the session missing reports its
            // loss.
            endedByAgent.put(session.nodeId(), session.id());
        }
        if (byNode.remove(session.nodeId(), session)) {
            applied.current().node(session.nodeId())
                    .ifPresentOrElse(this::reportLoss, () -> endedByAgent.remove(session.nodeId()));
        }
    }

    /** Returns the state from which a session sends its complete assignments. */
    ClusterState initialState(AgentSession session) {
        synchronized (ahead) {
            ClusterState state = applied.current();
            if (state.index() != seen.index()) {
                ahead.put(session, state.index());
            }
            return state;
        }
    }

    /** Wakes the sessions that a state change affects, and reports lost sessions. */
    void onStateChanged(ClusterState state, StateDelta delta) {
        ClusterState before = advanceTo(state);
        // Nothing else would send the change if the selection failed.
        AffectedSessions affected = AffectedSessions.ALL;
        try {
            affected = AffectedSessions.of(before, state, delta);
        } finally {
            wake(affected, state);
        }
        if (delta.restored()) {
            reportLosses(state);
        }
        for (String id : delta.nodes()) {
            state.node(id).ifPresentOrElse(this::reportLoss, () -> endedByAgent.remove(id));
        }
    }

    /** Records the state as seen, and returns the previous one. */
    private ClusterState advanceTo(ClusterState state) {
        synchronized (ahead) {
            ahead.forEach((session, index) -> {
                if (index < state.index()) {
                    session.onAnyChange(state);
                }
            });
            ahead.values().removeIf(index -> index <= state.index());
            ClusterState before = seen;
            seen = state;
            return before;
        }
    }

    private void wake(AffectedSessions affected, ClusterState state) {
        if (affected.isAll()) {
            all.forEach(session -> session.onAnyChange(state));
        }
        affected.nodeIds().forEach(id -> find(id).ifPresent(session -> session.onAnyChange(state)));
        affected.taskIdsByNode()
                .forEach((id, taskIds) -> find(id).ifPresent(session -> session.onTasksChanged(state, taskIds)));
    }

    /** Updates the routes and returns the number of sessions that have new routes to send. */
    int updateRoutes(ClusterState state, StateDelta delta) {
        if (routes.apply(state, delta)) {
            all.forEach(AgentSession::wake);
            return size();
        }
        // A new session waits for routes that are at least as new as its opening.
        delta.nodes().stream().map(byNode::get).filter(Objects::nonNull).forEach(AgentSession::wake);
        return 0;
    }

    private void reportLosses(ClusterState state) {
        state.nodes().forEach(this::reportLoss);
    }

    private void reportLoss(Node node) {
        Session session = node.getSession();
        boolean lost = session.getManagerId().equals(managerId) && session.getLostClockMillis() == 0
                && Optional.ofNullable(byNode.get(node.getId())).filter(held -> held.id().equals(session.getId()))
                        .isEmpty();
        if (lost) {
            reports.reportLoss(SessionLost.newBuilder()
                    .setNodeId(node.getId())
                    .setSessionId(session.getId())
                    .setEndedByAgent(session.getId().equals(endedByAgent.get(node.getId())))
                    .build());
        }
    }

    /** Times out silent agents, and handles the loss or change of the leader. Not thread-safe. */
    void tick() {
        long now = nanoTime.getAsLong();
        ClusterState state = applied.current();
        for (AgentSession session : all) {
            if (now - session.lastActivityNanos() > timing.silenceTimeoutNanos(state, session.phase())) {
                session.end(Status.UNAVAILABLE.withDescription(session.phase() == AgentSession.Phase.SERVING
                        ? "no heartbeat for three periods"
                        : "the session could not be opened in time: try another manager"));
            }
        }
        Optional<String> previousLeader = leader;
        leader = leadership.leaderId();
        // The loss of the leader triggers a tick, whereas the previous tick may be long ago.
        if (leader.isPresent() || previousLeader.isPresent()) {
            leaderSeenNanos = now;
        } else if (now - leaderSeenNanos > timing.leaderlessTimeoutNanos(state)) {
            all.forEach(session -> session.end(tryAnother("this manager has lost the leader")));
        }
        boolean newLeader = leader.isPresent() && !leader.equals(previousLeader);
        if (newLeader) {
            reportLosses(state);
            all.forEach(session -> session.reportRoutes(state));
        }
        reports.tick(newLeader);
    }

    /** True if the leader differs from that of the last tick. */
    boolean hasLeaderChanged() {
        return !leadership.leaderId().equals(leader);
    }

    /** Returns the time until the timeouts must be checked again; zero without a leader. */
    Duration timeUntilNextTimeout() {
        if (leader.isEmpty()) {
            return Duration.ZERO;
        }
        long now = nanoTime.getAsLong();
        ClusterState state = applied.current();
        return Duration.ofNanos(all.stream()
                .mapToLong(session -> timing.silenceTimeoutNanos(state, session.phase())
                        - (now - session.lastActivityNanos()))
                .reduce(timing.maxTickIntervalNanos(state), Math::min));
    }

    void close() {
        closed = true;
        all.forEach(session -> session.end(tryAnother("this manager is stopping")));
    }
}
