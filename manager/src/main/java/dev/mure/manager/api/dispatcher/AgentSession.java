package dev.mure.manager.api.dispatcher;

import dev.mure.features.ProtoTime;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.dispatcher.PendingChanges.Scope;
import dev.mure.manager.api.enrolment.DesiredMembership;
import dev.mure.manager.planning.images.NeededImages;
import dev.mure.manager.planning.node.ReconnectStorm;
import dev.mure.manager.planning.storage.location.PredecessorNodes;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Assignments;
import dev.mure.v1.Cluster;
import dev.mure.v1.DesiredNodeState;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.HeartbeatReply;
import dev.mure.v1.Hello;
import dev.mure.v1.ManagerList;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.Neighbour;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Session;
import dev.mure.v1.SessionOpened;
import dev.mure.v1.StatusAck;
import dev.mure.v1.StatusReport;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.UnusedImages;
import dev.mure.v1.Welcome;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The session of one agent, which runs on its own virtual thread from the first message to the last. The thread sleeps
 * until it is woken, then checks for all pending work.
 */
final class AgentSession implements AgentStream.Listener, ReportQueue.Reporter {

    private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(5);
    /** Status messages are only for display, and many statuses must fit into one transaction. */
    private static final int MAX_MESSAGE_LENGTH = 2_000;
    private static final Status HOLD_NOTICE = Status.UNAVAILABLE.withDescription("this agent is too old for its"
            + " managers, so its tasks keep running, but it gets no new tasks or routes: install the managers' version"
            + " of Mure and restart it");

    /** The progress of the session, which determines how long the agent may be silent. */
    enum Phase {
        OPENING, SERVING
    }

    private final String id;
    private final Caller caller;
    private final AgentStream stream;
    private final AppliedState applied;
    private final SessionRegistry sessions;
    private final ReportQueue reports;
    private final RouteCache routes;
    private final CloneDetector clones;
    private final ReportedContainers containers = new ReportedContainers();
    private final SessionImages images = new SessionImages();
    private final SessionLogs savedLogs = new SessionLogs();
    private final SessionVolumeOrders volumeOrders = new SessionVolumeOrders();
    private final PendingChanges pendingChanges = new PendingChanges();
    private final Semaphore wakeups = new Semaphore(0);
    private final PendingQueries queries = new PendingQueries();
    private final AtomicReference<@Nullable Status> endStatus = new AtomicReference<>();
    private final AtomicLong openedIndex = new AtomicLong();
    private final AtomicLong committedSequence = new AtomicLong();
    private final AtomicLong lastActivityNanos;
    private volatile Phase phase = Phase.OPENING;
    private volatile String nodeId = "";
    private long ackedSequence;
    private boolean wantsHeartbeatReplies;
    private String nodeProblem = "";
    private List<String> sentManagers = List.of();
    private Optional<DesiredNodeState> sentMembership = Optional.empty();
    private RouteCache.Version routeVersion = RouteCache.Version.NONE;
    /** The state index of the complete assignments. */
    private long initialIndex;
    private long sentRoutesIndex;
    private volatile long ackedRoutesIndex;

    AgentSession(String id, Caller caller, AgentStream stream, AppliedState applied, SessionRegistry sessions,
            ReportQueue reports, RouteCache routes, CloneDetector clones) {
        this.id = id;
        this.caller = caller;
        this.stream = stream;
        this.applied = applied;
        this.sessions = sessions;
        this.reports = reports;
        this.routes = routes;
        this.clones = clones;
        lastActivityNanos = new AtomicLong(sessions.nanoTime());
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public String nodeId() {
        return nodeId;
    }

    /** True if both sessions were opened with a certificate of the same node. */
    boolean isSameNodeAs(AgentSession other) {
        return caller.nodeId().equals(other.caller.nodeId());
    }

    Phase phase() {
        return phase;
    }

    /** Returns the time of the agent's last message. */
    long lastActivityNanos() {
        return lastActivityNanos.get();
    }

    @Override
    public void wake() {
        wakeups.release();
    }

    /** Requests a full comparison, because anything sent to the agent may have changed. */
    void onAnyChange(ClusterState state) {
        pendingChanges.markAll(state);
        wake();
    }

    /** Records that the assignments of these tasks may have been changed by the transition to {@code state}. */
    void onTasksChanged(ClusterState state, Collection<String> taskIds) {
        pendingChanges.markTasks(state, taskIds);
        wake();
    }

    @Override
    public void onActivity() {
        lastActivityNanos.set(sessions.nanoTime());
        wakeups.release();
    }

    @Override
    public void onEnded(String reason) {
        end(Status.CANCELLED.withDescription(reason));
    }

    /** Ends the session; the first status wins. Thread-safe. */
    void end(Status status) {
        endStatus.compareAndSet(null, status);
        wake();
    }

    @Override
    public boolean isEnded() {
        return endStatus.get() != null;
    }

    /**
     * True if the agent closed the stream, or its host did after the agent died. False if the agent only went silent or
     * the manager ended the session.
     */
    boolean wasEndedByAgent() {
        return finalStatus().getCode() == Status.Code.CANCELLED;
    }

    @Override
    public void onOpened(long index) {
        openedIndex.set(index);
        wake();
    }

    @Override
    public void onCommitted(long sequence) {
        committedSequence.accumulateAndGet(sequence, Math::max);
        wake();
    }

    /** Sends a query to the agent. Thread-safe; the future may complete on any thread. */
    CompletableFuture<AgentResponse> query(AgentQuery query) {
        CompletableFuture<AgentResponse> response = queries.add(query);
        wake();
        return response;
    }

    /** Serves the agent until either side ends the session. */
    void run() {
        try {
            Hello hello = awaitHello();
            if (!isEnded()) {
                open(hello);
            }
            if (!isEnded()) {
                serve(hello.getNeighboursList());
            }
        } catch (InterruptedException e) {
            end(SessionRegistry.tryAnother("this manager is stopping"));
        } catch (RuntimeException e) {
            end(Status.INTERNAL.withDescription("the session failed").withCause(e));
            throw e;
        } finally {
            queries.close();
            sessions.remove(this);
            stream.close(finalStatus());
        }
    }

    private Status finalStatus() {
        Status status = endStatus.get();
        return status == null ? Status.OK : status;
    }

    private Hello awaitHello() throws InterruptedException {
        Optional<AgentMessage> first = stream.take();
        while (first.isEmpty() && !isEnded()) {
            awaitWakeup();
            first = stream.take();
        }
        if (!isEnded() && !first.map(AgentMessage::hasHello).orElse(false)) {
            end(Status.INVALID_ARGUMENT.withDescription("an agent's first message must be Hello"));
        }
        return first.map(AgentMessage::getHello).orElse(Hello.getDefaultInstance());
    }

    /** Opens the session. The opening is committed and applied on this manager before the agent is welcomed. */
    private void open(Hello hello) throws InterruptedException {
        ClusterState state = applied.current();
        Optional<Status> rejection =
                SessionAdmission.check(hello, caller, state, sessions.leadership(), sessions.refusals());
        if (rejection.isPresent()) {
            if (SessionAdmission.isAuthentic(hello, caller)) {
                clones.onRejected(hello);
            }
            end(rejection.get());
            return;
        }
        nodeId = hello.getNodeId();
        if (!sessions.admit(this)) {
            return;
        }
        nodeProblem = truncate(hello.getProblem());
        wantsHeartbeatReplies = hello.getWantsHeartbeatReplies();
        reports.open(this, nodeProblem, SessionOpened.newBuilder()
                .setNodeId(hello.getNodeId())
                .setNodeName(hello.getNodeName())
                .setSessionId(id)
                .setDescription(hello.getDescription())
                .addAllUnknownTaskIds(SessionAdmission.unknownTasks(hello, state))
                .addAllNeighbours(hello.getNeighboursList())
                .addAllVolumes(hello.getVolumesList())
                .build());
        while (openedIndex.get() == 0 && !isEnded()) {
            awaitWakeup();
        }
        if (isEnded()) {
            return;
        }
        try {
            applied.awaitIndex(openedIndex.get(), APPLY_TIMEOUT);
        } catch (TimeoutException e) {
            end(SessionRegistry.tryAnother("this manager lags behind the leader"));
        }
    }

    private void serve(List<Neighbour> neighbours) throws InterruptedException {
        ClusterState state = sessions.initialState(this);
        NodeAssignments assignments = new NodeAssignments(nodeId);
        onActivity();
        phase = Phase.SERVING;
        stream.send(ManagerMessage.newBuilder()
                .setWelcome(Welcome.newBuilder()
                        .setSessionId(id)
                        .setClusterId(state.cluster().map(Cluster::getId).orElse(""))
                        .setHeartbeatPeriod(sessions.timing().heartbeatPeriod(state)))
                .build());
        if (state.node(nodeId).filter(NodeConditions::isAgentTooOld).isPresent() && sessions.isHoldNoticeDue(nodeId)) {
            // Every release logs why a session has ended, and reconnects long before its node would be marked down.
            end(HOLD_NOTICE);
            return;
        }
        sendManagers(state);
        sendMembership(state);
        send(assignments.complete(state, PredecessorNodes.defunctNodes(state, neighbours)));
        volumeOrders.takeUnsent(state, nodeId).ifPresent(stream::send);
        initialIndex = state.index();
        while (!isEnded()) {
            boolean ready = stream.isReady();
            Scope scope = ready ? pendingChanges.take() : new Scope.Nothing();
            state = applied.current();
            if (!isCurrentSession(state)) {
                end(SessionRegistry.tryAnother("the session was lost or replaced by a newer one"));
                return;
            }
            stream.take().ifPresent(this::receive);
            if (ready) {
                sendAcknowledgement();
                sendChanges(scope, assignments);
                queries.pollUnsent().ifPresent(this::send);
                sendRoutes(state);
            }
            awaitWakeup();
        }
    }

    private void sendChanges(Scope scope, NodeAssignments assignments) {
        if (scope instanceof Scope.Everything(ClusterState state) && state.index() > initialIndex) {
            sendManagers(state);
            sendMembership(state);
            send(assignments.changes(state));
            volumeOrders.takeUnsent(state, nodeId).ifPresent(stream::send);
        } else if (scope instanceof Scope.Tasks(ClusterState state, Set<String> ids) && state.index() > initialIndex) {
            send(assignments.changes(state, ids));
        }
    }

    private void send(AgentQuery query) {
        stream.send(ManagerMessage.newBuilder().setQuery(query).build());
        wake(); // More queries may be pending.
    }

    private void send(List<Assignments> messages) {
        messages.forEach(part -> stream.send(ManagerMessage.newBuilder().setAssignments(part).build()));
    }

    private void awaitWakeup() throws InterruptedException {
        wakeups.acquire();
        wakeups.drainPermits();
    }

    private boolean isCurrentSession(ClusterState state) {
        return state.node(nodeId)
                .map(Node::getSession)
                .filter(session -> session.getId().equals(id) && session.getLostClockMillis() == 0)
                .map(Session::getId)
                .isPresent();
    }

    private void receive(AgentMessage message) {
        switch (message.getKindCase()) {
            case STATUSES -> receive(message.getStatuses());
            case HEARTBEAT -> receive(message.getHeartbeat());
            case RESPONSE -> queries.onResponse(message.getResponse());
            case ROUTES_ACK -> {
                ackedRoutesIndex = Math.min(message.getRoutesAck().getIndex(), sentRoutesIndex);
                reportRoutes(applied.current());
            }
            case HELLO, KIND_NOT_SET ->
                    end(Status.INVALID_ARGUMENT
                            .withDescription("unexpected message: " + message.getKindCase()));
        }
    }

    private void receive(Heartbeat heartbeat) {
        if (wantsHeartbeatReplies && stream.isReady()) {
            stream.send(ManagerMessage.newBuilder()
                    .setHeartbeatReply(HeartbeatReply.newBuilder()
                            .setReconnectWindow(ProtoTime.toProto(ReconnectStorm.window(applied.current()))))
                    .build());
        }
        String problem = truncate(heartbeat.getProblem());
        if (!problem.equals(nodeProblem)) {
            nodeProblem = problem;
            reports.reportProblem(this, problem);
        }
        containers.uncommitted(heartbeat, applied.current(), nodeId)
                .ifPresent(uncommitted -> reports.observeContainers(this, uncommitted));
        reconcileImages(heartbeat, applied.current());
        savedLogs.findObsolete(heartbeat, applied.current())
                .ifPresent(ids -> stream.send(ManagerMessage.newBuilder().setObsoleteLogs(ids).build()));
        if (heartbeat.getUnusedImagesCount() > 0) {
            stream.send(ManagerMessage.newBuilder()
                    .setUnusedImages(UnusedImages.newBuilder()
                            .addAllImages(NeededImages.unneeded(applied.current(), heartbeat.getUnusedImagesList())))
                    .build());
        }
    }

    /**
     * Drops the statuses of tasks that the state does not have on this node; they are still acknowledged with the rest
     * of the report.
     */
    private void receive(StatusReport report) {
        ClusterState state = applied.current();
        List<TaskObservation> known = report.getObservationsList()
                .stream()
                .filter(observation -> state.task(observation.getTaskId())
                        .filter(task -> task.getNodeId().equals(nodeId))
                        .isPresent())
                .map(observation -> observation.toBuilder().setStatus(truncate(observation.getStatus())).build())
                .toList();
        reports.observe(this, report.getSequence(), known, report.getDeletedVolumesList(),
                report.getVolumeResultsList().stream()
                        .map(result -> result.toBuilder().setError(truncate(result.getError())).build()).toList());
    }

    private void reconcileImages(Heartbeat heartbeat, ClusterState state) {
        images.onHeartbeat(heartbeat, state, nodeId);
        images.uncommitted(state, nodeId).ifPresent(uncommitted -> reports.observeImages(this, uncommitted));
        images.takeUnsent().ifPresent(kept -> stream.send(ManagerMessage.newBuilder().setRetainedImages(kept).build()));
    }

    private static TaskStatus truncate(TaskStatus status) {
        TaskStatus.Builder truncated =
                status.toBuilder().setMessage(truncate(status.getMessage())).setError(truncate(status.getError()));
        if (status.hasErrorReason()) {
            truncated.getErrorReasonBuilder().setSubject(truncate(status.getErrorReason().getSubject()));
        }
        return truncated.build();
    }

    private static String truncate(String text) {
        return text.length() <= MAX_MESSAGE_LENGTH
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_MESSAGE_LENGTH / 2)) + '…';
    }

    private void sendAcknowledgement() {
        long sequence = committedSequence.get();
        if (sequence > ackedSequence) {
            ackedSequence = sequence;
            stream.send(ManagerMessage.newBuilder().setStatusAck(StatusAck.newBuilder().setSequence(sequence)).build());
        }
    }

    private void sendMembership(ClusterState state) {
        Optional<DesiredNodeState> membership = DesiredMembership.of(state, nodeId);
        if (!membership.equals(sentMembership)) {
            sentMembership = membership;
            membership.ifPresent(
                    desired -> stream.send(ManagerMessage.newBuilder().setDesired(desired).build()));
        }
    }

    private void sendRoutes(ClusterState state) {
        Optional<NodeDescription> agent =
                state.node(nodeId).filter(NodeConditions::receivesRoutes).map(Node::getDescription);
        if (agent.isEmpty()) {
            return;
        }
        routes.updateSince(routeVersion, openedIndex.get(), agent.get()).ifPresent(update -> {
            routeVersion = update.version();
            sentRoutesIndex = update.index();
            update.messages().forEach(stream::send);
        });
    }

    /**
     * Reports the routes that the agent has acknowledged to the leader, if a deferred stop or a challenge is waiting for
     * them. Thread-safe.
     */
    void reportRoutes(ClusterState state) {
        if (ackedRoutesIndex > 0 && (routes.hasChallenges() || !DeferredStops.awaitingRoutes(state).isEmpty())) {
            reports.reportRouteAck(this, ackedRoutesIndex, sessions.size());
        }
    }

    private void sendManagers(ClusterState state) {
        List<String> managers = sessions.managers(state);
        if (!managers.equals(sentManagers)) {
            sentManagers = managers;
            stream.send(ManagerMessage.newBuilder()
                    .setManagers(ManagerList.newBuilder().addAllGrpcAddresses(managers))
                    .build());
        }
    }
}
