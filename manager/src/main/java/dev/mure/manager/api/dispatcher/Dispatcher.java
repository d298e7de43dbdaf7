package dev.mure.manager.api.dispatcher;

import com.google.common.collect.Comparators;
import dev.mure.features.ProtoTime;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AgentReporter;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.AppliedState.Change;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.DivergenceReport;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the sessions of this manager's agents and the event sources that wake them: state changes, the clock and the
 * leader's responses.
 */
public final class Dispatcher implements AgentQueries, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Dispatcher.class);
    /** Also the interval while there is no leader, or a report is waiting to be retried. */
    private static final Duration MIN_TICK_INTERVAL = Duration.ofMillis(100);

    /**
     * Every route change goes to every agent. This pause limits a manager to 1,000 such messages per second; changes
     * during the pause are coalesced into the next message.
     */
    private static final Duration ROUTES_PAUSE_PER_SESSION = Duration.ofMillis(1);
    /** Large changes prolong the pause, so that they leave CPU time and bandwidth to reports and assignments. */
    private static final long ROUTE_BYTES_PER_MILLI = 10_000;
    /** Well below the time after which a deferred stop is released without acknowledgements. */
    private static final long MAX_EXTRA_PAUSE_MILLIS = 1_000;

    private final AppliedState applied;
    private final IdSource ids;
    private final ReportQueue reports;
    private final SessionRegistry sessions;
    private final CloneDetector clones;
    private final ListeningClock listeningClock;
    private final AppliedState.ChangeSubscription changes;
    private final AppliedState.ChangeSubscription routeChanges;
    private final Semaphore clockWakeUps = new Semaphore(0);
    private final CountDownLatch stopped = new CountDownLatch(1);

    /**
     * Creates a dispatcher, which serves agents after {@link #start}.
     *
     * @param managerId this manager's node id
     * @param refusals receives the agents that are refused because of what they have applied; must not block
     * @param routing extends the queries to this manager's agents to those of all managers
     * @param ids the source of session ids
     * @param nanoTime monotonic time in nanoseconds
     */
    public Dispatcher(String managerId, AppliedState applied, KnownLeader leadership, AgentReporter reports,
            Consumer<DivergenceReport> refusals, UnaryOperator<AgentQueries> routing, IdSource ids,
            LongSupplier nanoTime) {
        this.applied = applied;
        this.ids = ids;
        this.reports = new ReportQueue(managerId, reports, nanoTime, clockWakeUps::release);
        listeningClock = new ListeningClock(nanoTime);
        sessions = new SessionRegistry(managerId, applied, leadership, this.reports, refusals, listeningClock);
        clones = new CloneDetector(managerId, applied, routing.apply(this), reports);
        changes = applied.subscribe("dispatcher", _ -> true);
        routeChanges = applied.subscribe("routes", _ -> true);
    }

    /** Starts the threads that follow the state and the clock. */
    public void start() {
        startWithoutClock();
        Thread.ofVirtual().name("dispatcher-clock").start(new RestartingLoop(this::runClock, log::error));
    }

    /** For tests, which call {@link #tick} themselves. */
    void startWithoutClock() {
        Thread.ofVirtual().name("dispatcher-reports").start(reports::run);
        Thread.ofVirtual().name("dispatcher-state").start(new RestartingLoop(this::followState, log::error));
        Thread.ofVirtual().name("dispatcher-routes").start(new RestartingLoop(this::followRoutes, log::error));
    }

    /** Returns the service to register with the gRPC server. */
    public DispatchService service(DispatchService.StreamAcceptor streams, DispatchService.BlobSupplier blobs) {
        return new DispatchService(this, applied::current, streams, blobs);
    }

    /** Returns the number of agents that have a session on this manager. */
    public int sessionCount() {
        return sessions.size();
    }

    /** Returns the number of sessions opened since the process started. */
    public long openedSessions() {
        return sessions.openedCount();
    }

    /** Returns the number of open streams, with or without a session. */
    public int streamCount() {
        return sessions.streamCount();
    }

    /** Returns the number of sessions with observations that are waiting to be reported. */
    public int pendingReportCount() {
        return reports.pendingCount();
    }

    /** Returns the highest sequence number among the pending agent reports. */
    long maxPendingSequence() {
        return reports.maxPendingSequence();
    }

    /** Returns the time of the last message from any agent. */
    long lastActivityNanos() {
        return sessions.lastActivityNanos();
    }

    /** Queries an agent whose session this manager holds. */
    @Override
    public AgentResponse query(String nodeId, AgentQuery query, Duration timeout)
            throws StatusException, InterruptedException {
        AgentSession session = sessions.find(nodeId).orElseThrow(() -> AgentQueries.noSession(nodeId).asException());
        CompletableFuture<AgentResponse> response = session.query(
                query.toBuilder().setTimeout(ProtoTime.toProto(timeout)).build());
        try {
            return response.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw Status.fromThrowable(e).asException();
        } catch (TimeoutException e) {
            throw Status.DEADLINE_EXCEEDED
                    .withDescription("node " + nodeId + " did not respond within " + timeout.toMillis() + " ms")
                    .asException();
        } finally {
            response.cancel(false);
        }
    }

    void onConnected(AgentStream stream, Caller caller) {
        AgentSession session = new AgentSession(ids.next(), caller, stream, applied, sessions, reports,
                sessions.routes(), clones);
        stream.start(session);
        sessions.add(session);
        Thread.ofVirtual().name("agent-session-" + session.id()).start(session::run);
    }

    /** Wakes the clock if the leader has changed or was lost. Thread-safe; never blocks. */
    public void checkLeader() {
        if (sessions.hasLeaderChanged()) {
            clockWakeUps.release();
        }
    }

    /** Checks timeouts. Not thread-safe. */
    void tick() {
        sessions.tick();
    }

    /** Returns the time until a timeout may expire. */
    Duration timeUntilNextTick() {
        return reports.isBackingOff()
                ? MIN_TICK_INTERVAL
                : Comparators.max(MIN_TICK_INTERVAL, sessions.timeUntilNextTimeout());
    }

    private void followState() {
        try {
            while (stopped.getCount() > 0) {
                changes.next().ifPresent(change -> onStateChanged(change.state(), change.delta()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void onStateChanged(ClusterState state, StateDelta delta) {
        sessions.onStateChanged(state, delta);
        if (delta.cluster() || delta.restored()) {
            clockWakeUps.release(); // The heartbeat period may have changed.
        }
    }

    private void followRoutes() {
        try {
            Change change = new Change(applied.current(), StateDelta.RESTORED);
            int notified = sessions.updateRoutes(change.state(), change.delta());
            while (pauseRoutes(notified)) {
                change = awaitDueChanges(new RouteBacklog(change.state(), sessions.routes().snapshot()));
                notified = sessions.updateRoutes(change.state(), change.delta());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Waits in proportion to the cost of the last change of the routes. Returns false if the dispatcher is closed. */
    private boolean pauseRoutes(int notifiedSessions) throws InterruptedException {
        if (stopped.await(notifiedSessions * ROUTES_PAUSE_PER_SESSION.toNanos(), TimeUnit.NANOSECONDS)) {
            return false;
        }
        long extraMillis = Math.min(MAX_EXTRA_PAUSE_MILLIS, sessions.routes().takeSentBytes() / ROUTE_BYTES_PER_MILLI);
        boolean stopsAreWaiting = !DeferredStops.awaitingRoutes(applied.current()).isEmpty();
        return !stopped.await(stopsAreWaiting ? 0 : extraMillis, TimeUnit.MILLISECONDS);
    }

    private Change awaitDueChanges(RouteBacklog backlog) throws InterruptedException {
        Optional<Change> next = routeChanges.next();
        while (next.isPresent()) {
            long now = System.nanoTime();
            backlog.add(next.get(), now);
            Duration wait = backlog.timeUntilDue(now);
            next = wait.isPositive() ? routeChanges.next(wait) : Optional.empty();
        }
        return backlog.change();
    }

    private void runClock() {
        try {
            while (stopped.getCount() > 0) {
                tick();
                Duration interval = timeUntilNextTick();
                listeningClock.expectTickWithin(interval);
                boolean _ = clockWakeUps.tryAcquire(interval.toNanos(), TimeUnit.NANOSECONDS);
                clockWakeUps.drainPermits();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends all sessions; their agents reconnect to another manager. */
    @Override
    public void close() {
        stopped.countDown();
        clockWakeUps.release();
        sessions.close();
        changes.close();
        routeChanges.close();
        reports.close();
    }
}
