package dev.mure.manager.api.dispatcher;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.dispatcher.PendingChanges.Scope;
import dev.mure.manager.api.enrolment.DesiredMembership;
import dev.mure.manager.planning.NeededImages;
import dev.mure.manager.planning.storage.PredecessorNodes;
import dev.mure.manager.planning.traffic.HeldStops;
import dev.mure.manager.planning.traffic.CompatiblePorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AgentAnswer;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.AgentQuestion;
import dev.mure.v1.Assignments;
import dev.mure.v1.Cluster;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.Hello;
import dev.mure.v1.ManagerList;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.Neighbour;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeStanding;
import dev.mure.v1.Routes;
import dev.mure.v1.Session;
import dev.mure.v1.SessionOpened;
import dev.mure.v1.SpareImages;
import dev.mure.v1.StatusAck;
import dev.mure.v1.StatusReport;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.TaskStatus;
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

    private static final Duration OWN_STATE = Duration.ofSeconds(5);
    /** Status messages are only for display, and many statuses must fit into one transaction. */
    private static final int MAX_TEXT = 2_000;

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
    private final ReportedContainers containers = new ReportedContainers();
    private final PendingChanges unseen = new PendingChanges();
    private final Semaphore wakes = new Semaphore(0);
    private final PendingQueries questions = new PendingQueries();
    private final AtomicReference<@Nullable Status> ending = new AtomicReference<>();
    private final AtomicLong openedAt = new AtomicLong();
    private final AtomicLong acknowledge = new AtomicLong();
    private final AtomicLong heardNanos;
    private volatile Phase phase = Phase.OPENING;
    private volatile String nodeId = "";
    private long acknowledged;
    private String trouble = "";
    private List<String> managersSent = List.of();
    private Optional<NodeStanding> standingSent = Optional.empty();
    private RouteCache.Edition edition = RouteCache.Edition.NONE;
    /** Time and state index of the last full comparison of the node's tasks. */
    private long comparedNanos;
    private long comparedIndex;
    private long routesSent;
    private volatile long routesTaken;

    AgentSession(String id, Caller caller, AgentStream stream, AppliedState applied, SessionRegistry sessions,
            ReportQueue reports, RouteCache routes) {
        this.id = id;
        this.caller = caller;
        this.stream = stream;
        this.applied = applied;
        this.sessions = sessions;
        this.reports = reports;
        this.routes = routes;
        heardNanos = new AtomicLong(sessions.nanoTime());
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
    boolean isFrom(AgentSession other) {
        return caller.nodeId().equals(other.caller.nodeId());
    }

    Phase phase() {
        return phase;
    }

    /** Returns the time of the agent's last message. */
    long heardNanos() {
        return heardNanos.get();
    }

    @Override
    public void wake() {
        wakes.release();
    }

    /** Requests a full comparison, because anything sent to the agent may have changed. */
    void anythingChanged() {
        unseen.everything();
        wake();
    }

    /** Records that these tasks of the node were changed or deleted by the transition to {@code state}. */
    void tasksChanged(ClusterState state, Collection<String> taskIds) {
        unseen.tasks(state, taskIds);
        wake();
    }

    @Override
    public void heard() {
        heardNanos.set(sessions.nanoTime());
        wakes.release();
    }

    @Override
    public void ended(String why) {
        end(Status.CANCELLED.withDescription(why));
    }

    /** Ends the session; the first status wins. Thread-safe. */
    void end(Status status) {
        ending.compareAndSet(null, status);
        wake();
    }

    @Override
    public boolean over() {
        return ending.get() != null;
    }

    /**
     * True if the agent closed the stream, or its host did after the agent died. False if the agent only went silent or
     * the manager ended the session.
     */
    boolean endedByAgent() {
        return endingStatus().getCode() == Status.Code.CANCELLED;
    }

    @Override
    public void opened(long index) {
        openedAt.set(index);
        wake();
    }

    @Override
    public void committed(long sequence) {
        acknowledge.accumulateAndGet(sequence, Math::max);
        wake();
    }

    /** Sends a query to the agent. Thread-safe; the future may complete on any thread. */
    CompletableFuture<AgentAnswer> ask(AgentQuestion question) {
        CompletableFuture<AgentAnswer> answer = questions.add(question);
        wake();
        return answer;
    }

    /** Serves the agent until either side ends the session. */
    void run() {
        try {
            Hello hello = awaitHello();
            if (!over()) {
                open(hello);
            }
            if (!over()) {
                serve(hello.getNeighboursList());
            }
        } catch (InterruptedException e) {
            end(SessionRegistry.tryAnother("this manager is stopping"));
        } catch (RuntimeException e) {
            end(Status.INTERNAL.withDescription("the session failed").withCause(e));
            throw e;
        } finally {
            questions.end();
            sessions.gone(this);
            stream.close(endingStatus());
        }
    }

    private Status endingStatus() {
        Status status = ending.get();
        return status == null ? Status.OK : status;
    }

    private Hello awaitHello() throws InterruptedException {
        Optional<AgentMessage> first = stream.take();
        while (first.isEmpty() && !over()) {
            await();
            first = stream.take();
        }
        if (!over() && !first.map(AgentMessage::hasHello).orElse(false)) {
            end(Status.INVALID_ARGUMENT.withDescription("the first message of an agent must be Hello"));
        }
        return first.map(AgentMessage::getHello).orElse(Hello.getDefaultInstance());
    }

    /** Opens the session. The opening is committed and applied on this manager before the agent is welcomed. */
    private void open(Hello hello) throws InterruptedException {
        ClusterState state = applied.current();
        Optional<Status> obstacle = SessionAdmission.obstacle(hello, caller, state, sessions.leadership());
        if (obstacle.isPresent()) {
            end(obstacle.get());
            return;
        }
        nodeId = hello.getNodeId();
        if (!sessions.admit(this)) {
            return;
        }
        trouble = shortened(hello.getTrouble());
        reports.open(this, trouble, SessionOpened.newBuilder()
                .setNodeId(hello.getNodeId())
                .setNodeName(hello.getNodeName())
                .setSessionId(id)
                .setDescription(hello.getDescription())
                .addAllUnknownTaskIds(SessionAdmission.unknownTasks(hello, state))
                .addAllNeighbours(hello.getNeighboursList())
                .addAllVolumes(hello.getVolumesList())
                .build());
        while (openedAt.get() == 0 && !over()) {
            await();
        }
        if (over()) {
            return;
        }
        try {
            applied.awaitIndex(openedAt.get(), OWN_STATE);
        } catch (TimeoutException e) {
            end(SessionRegistry.tryAnother("this manager lags behind the leader"));
        }
    }

    private void serve(List<Neighbour> neighbours) throws InterruptedException {
        ClusterState state = applied.current();
        NodeAssignments assignments = new NodeAssignments(nodeId);
        heard();
        phase = Phase.SERVING;
        stream.send(ManagerMessage.newBuilder()
                .setWelcome(Welcome.newBuilder()
                        .setSessionId(id)
                        .setClusterId(state.cluster().map(Cluster::getId).orElse(""))
                        .setHeartbeatPeriod(sessions.timing().heartbeatPeriod(state)))
                .build());
        sendManagers(state);
        sendStanding(state);
        send(assignments.complete(state, PredecessorNodes.over(state, neighbours)));
        compared(state);
        while (!over()) {
            boolean ready = stream.isReady();
            // Take the changes before reading the state, which must be at least as new as they are.
            Scope scope = ready ? unseen.take() : new Scope.Nothing();
            state = applied.current();
            if (!isOurs(state)) {
                end(SessionRegistry.tryAnother("the session was lost or a newer one took its place"));
                return;
            }
            Optional<AgentMessage> message = stream.take();
            message.ifPresent(this::receive);
            if (ready) {
                sendAcknowledgement();
                sendChanges(scope, state, assignments);
                questions.next().ifPresent(this::send);
                sendRoutes(state);
            }
            if (message.isPresent() && callsForComparison(message.get(), state)) {
                anythingChanged();
            }
            await();
        }
    }

    /**
     * Changes that did not wake this session are sent about once per heartbeat. In an idle cluster heartbeats trigger
     * no comparison.
     */
    private boolean callsForComparison(AgentMessage message, ClusterState state) {
        return state.index() != comparedIndex && (message.hasHeartbeat()
                || sessions.nanoTime() - comparedNanos > Durations.toNanos(sessions.timing().heartbeatPeriod(state)));
    }

    private void sendChanges(Scope scope, ClusterState state, NodeAssignments assignments) {
        if (scope instanceof Scope.Everything) {
            sendManagers(state);
            sendStanding(state);
            send(assignments.changes(state));
            compared(state);
        } else if (scope instanceof Scope.Tasks(ClusterState then, Set<String> ids) && then.index() > comparedIndex) {
            send(assignments.changes(then, ids));
        }
    }

    private void compared(ClusterState state) {
        comparedIndex = state.index();
        comparedNanos = sessions.nanoTime();
    }

    private void send(AgentQuestion question) {
        stream.send(ManagerMessage.newBuilder().setQuestion(question).build());
        wake(); // More queries may be pending.
    }

    private void send(List<Assignments> messages) {
        messages.forEach(part -> stream.send(ManagerMessage.newBuilder().setAssignments(part).build()));
    }

    private void await() throws InterruptedException {
        wakes.acquire();
        wakes.drainPermits();
    }

    private boolean isOurs(ClusterState state) {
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
            case ANSWER -> questions.answered(message.getAnswer());
            case ROUTES_TAKEN -> {
                routesTaken = Math.min(message.getRoutesTaken().getIndex(), routesSent);
                reportRoutes(applied.current());
            }
            case HELLO, KIND_NOT_SET ->
                    end(Status.INVALID_ARGUMENT
                            .withDescription("a message that does not belong here: " + message.getKindCase()));
        }
    }

    private void receive(Heartbeat heartbeat) {
        String now = shortened(heartbeat.getTrouble());
        if (!now.equals(trouble)) {
            trouble = now;
            reports.complain(this, now);
        }
        containers.uncommitted(heartbeat, applied.current(), nodeId)
                .ifPresent(found -> reports.observeContainers(this, found));
        if (heartbeat.getSpareImagesCount() > 0) {
            stream.send(ManagerMessage.newBuilder()
                    .setSpareImages(SpareImages.newBuilder()
                            .addAllImages(NeededImages.unneeded(applied.current(), heartbeat.getSpareImagesList())))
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
                .filter(seen -> state.task(seen.getTaskId()).filter(task -> task.getNodeId().equals(nodeId))
                        .isPresent())
                .map(seen -> seen.toBuilder().setStatus(shortened(seen.getStatus())).build())
                .toList();
        reports.observe(this, report.getSequence(), known, report.getDeletedVolumesList());
    }

    private static TaskStatus shortened(TaskStatus status) {
        return status.toBuilder().setMessage(shortened(status.getMessage())).setError(shortened(status.getError()))
                .build();
    }

    private static String shortened(String text) {
        return text.length() <= MAX_TEXT ? text : text.substring(0, text.offsetByCodePoints(0, MAX_TEXT / 2)) + '…';
    }

    private void sendAcknowledgement() {
        long sequence = acknowledge.get();
        if (sequence > acknowledged) {
            acknowledged = sequence;
            stream.send(ManagerMessage.newBuilder().setStatusAck(StatusAck.newBuilder().setSequence(sequence)).build());
        }
    }

    private void sendStanding(ClusterState state) {
        Optional<NodeStanding> standing = DesiredMembership.of(state, nodeId);
        if (!standing.equals(standingSent)) {
            standingSent = standing;
            standing.ifPresent(
                    wanted -> stream.send(ManagerMessage.newBuilder().setStanding(wanted).build()));
        }
    }

    private void sendRoutes(ClusterState state) {
        Optional<NodeDescription> agent = state.node(nodeId).filter(TaskStates::passesOn).map(Node::getDescription);
        if (agent.isEmpty()) {
            return;
        }
        routes.since(edition, openedAt.get(), agent.get()).ifPresent(news -> {
            edition = news.edition();
            for (Routes part : news.messages()) {
                routesSent = part.getIndex();
                stream.send(ManagerMessage.newBuilder().setRoutes(CompatiblePorts.in(part, agent.get())).build());
            }
        });
    }

    /**
     * Reports the routes that the agent has acknowledged to the leader, if a held stop is waiting for them.
     * Thread-safe.
     */
    void reportRoutes(ClusterState state) {
        if (routesTaken > 0 && !HeldStops.in(state).isEmpty()) {
            reports.takeRoutes(this, routesTaken);
        }
    }

    private void sendManagers(ClusterState state) {
        List<String> managers = sessions.managers(state);
        if (!managers.equals(managersSent)) {
            managersSent = managers;
            stream.send(ManagerMessage.newBuilder()
                    .setManagers(ManagerList.newBuilder().addAllGrpcAddresses(managers))
                    .build());
        }
    }
}
