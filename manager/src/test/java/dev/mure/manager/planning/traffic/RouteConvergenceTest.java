package dev.mure.manager.planning.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.state.events.TransactionWithEvents;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Event;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.Service;
import dev.mure.v1.SetDesiredState;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a task that left the routes may be stopped. Nodes n1 and n2 proxy connections; n3 does not. */
class RouteConvergenceTest {

    private final FakeState state = new FakeState();
    private final Map<String, Long> ackedIndexes = new HashMap<>();
    private RouteConvergence convergence = new RouteConvergence();

    @BeforeEach
    void setUp() {
        state.apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")).build());
        for (String node : List.of("n1", "n2", "n3")) {
            state.apply(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId(node).setName(node)).build(),
                    Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(node).setSessionId(node)
                            .setDescription(NodeMutations.agent()
                                    .setTrafficAddress(node.equals("n3") ? "" : node + ":7375")))
                            .build());
        }
        Service.Builder web = Service.newBuilder().setId("web").setName("web");
        web.getEndpointBuilder().addPorts(IngressPort.newBuilder().setTargetPort(80).setPublishedPort(8080));
        state.apply(Mutation.newBuilder().setPutService(web).build(),
                Mutation.newBuilder().setPutService(Service.newBuilder().setId("inner").setName("inner")).build(),
                task("t1", "web", "n1"), task("t2", "web", "n2"), task("t3", "web", "n3"), task("t4", "inner", "n1"));
    }

    private static Mutation task(String id, String service, String node) {
        return Mutation.newBuilder().setCreateTask(Task.newBuilder().setId(id).setServiceId(service).setNodeId(node)
                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING))
                .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_RUNNING))).build();
    }

    private long stop(String task) {
        return desire(task, TaskState.TASK_STATE_SHUTDOWN);
    }

    private long desire(String task, TaskState desired) {
        return state.apply(Mutation.newBuilder()
                .setSetDesiredState(SetDesiredState.newBuilder().setTaskId(task).setState(desired)).build()).index();
    }

    /** Runs one convergence check, commits its result, and returns the desired state that the task's agent receives. */
    private TaskState effectiveDesiredState(String task) {
        Optional<SettledRoutes> settled = convergence.check(state.current(),
                node -> ackedIndexes.getOrDefault(node.getId(), 0L), state.nowMillis());
        settled.ifPresent(next -> state.apply(Mutation.newBuilder().setSettleRoutes(next).build()));
        ClusterState current = state.current();
        return DeferredStops.effectiveDesiredState(current, current.task(task).orElseThrow()).getState();
    }

    private void advance(long millis) {
        state.advance(Duration.ofMillis(millis));
    }

    private List<String> awaitedNodes() {
        return DeferredStops.settledRoutes(state.current()).getAwaitedNodeIdsList();
    }

    @Test
    void stopsAGracePeriodAfterTheLastAcknowledgement() {
        long stopIndex = stop("t1");
        ackedIndexes.put("n1", stopIndex);
        ackedIndexes.put("n2", stopIndex - 1);
        advance(500);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        ackedIndexes.put("n2", stopIndex + 3);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        advance(RouteConvergence.GRACE_MILLIS);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(awaitedNodes()).isEmpty();

        long index = state.current().index();
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(state.current().index()).as("no deferred stops, so no writes").isEqualTo(index);
        desire("t1", TaskState.TASK_STATE_REMOVE);
        assertThat(effectiveDesiredState("t1")).as("a released stop is not revoked")
                .isEqualTo(TaskState.TASK_STATE_REMOVE);
    }

    @Test
    void reportsNodesThatDoNotAcknowledgeAndThenTimesOut() {
        long stopIndex = stop("t1");
        ackedIndexes.put("n1", stopIndex);
        advance(RouteConvergence.SLOW_ACK_MILLIS);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        assertThat(awaitedNodes()).containsExactly("n2");
        assertThat(problem("t1")).isEqualTo("stops when n2 sends it no more connections");
        long index = state.current().index();
        advance(1_000);
        convergence = new RouteConvergence();
        assertThat(effectiveDesiredState("t1")).as("to a new leader as well").isEqualTo(TaskState.TASK_STATE_RUNNING);
        assertThat(state.current().index()).isEqualTo(index);
        long secondStopIndex = stop("t2");
        advance(DeferredStops.MAX_DEFERRAL_MILLIS - 2_000);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(effectiveDesiredState("t2")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        assertThat(awaitedNodes()).containsExactly("n1", "n2");
        assertThat(timedOutNodes()).containsExactly("n2");
        ackedIndexes.put("n1", secondStopIndex);
        ackedIndexes.put("n2", secondStopIndex);
        assertThat(effectiveDesiredState("t2")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        advance(RouteConvergence.GRACE_MILLIS);
        assertThat(effectiveDesiredState("t2")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void reportsThatATaskWithADrainPeriodIsDraining() {
        Service web = state.current().service("web").orElseThrow();
        long defaultMillis = DeferredStops.maxStopDelayMillis(web);
        web = web.toBuilder().setEndpoint(web.getEndpoint().toBuilder().setDrainPeriod(Durations.fromSeconds(90)))
                .build();
        assertThat(DeferredStops.maxStopDelayMillis(web)).isEqualTo(defaultMillis - 5_000 + 90_000);
        state.apply(Mutation.newBuilder().setPutService(web).build());
        assertThat(problem("t1")).isEmpty();
        long stopIndex = stop("t1");
        ackedIndexes.put("n1", stopIndex);
        ackedIndexes.put("n2", stopIndex);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        advance(RouteConvergence.GRACE_MILLIS);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(problem("t1")).isEqualTo("stops when its connections have closed, or its drain period has ended");
        advance(90_000 + DeferredStops.MAX_DEFERRAL_MILLIS);
        long _ = stop("t2");
        assertThat(problem("t1")).as("it got its stop signal").isEmpty();
    }

    private String problem(String task) {
        return new TaskProblem(state.current()).describe(state.current().task(task).orElseThrow());
    }

    @Test
    void waitsLongerForANodeWhoseSessionHasClosed() {
        closeSession("n2");
        ackedIndexes.put("n1", stop("t1"));
        advance(14_999);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        advance(1);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(timedOutNodes()).containsExactly("n2");
        assertThat(DeferredStops.maxStopDelayMillis(state.current().service("web").orElseThrow()))
                .as("the hold, the start-first drain and the accept queue").isEqualTo(15_000 + 5_000 + 3_000);
    }

    @Test
    void waitsUntilAReturnedAgentHasAppliedTheRoutes() {
        long stopIndex = stop("t1");
        ackedIndexes.put("n1", stopIndex);
        closeSession("n2");
        advance(8_000);
        state.apply(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("n2").setSessionId("next")
                .setDescription(state.current().node("n2").orElseThrow().getDescription())).build());
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        ackedIndexes.put("n2", stopIndex);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(timedOutNodes()).isEmpty();
    }

    @Test
    void aSessionThatClosesAfterItsAcknowledgementDoesNotProlongTheHold() {
        ackedIndexes.put("n2", stop("t1"));
        closeSession("n2");
        advance(DeferredStops.MAX_DEFERRAL_MILLIS);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(timedOutNodes()).containsExactly("n1");
    }

    @Test
    void aHoldThatTimesOutCausesOneEvent() {
        ackedIndexes.put("n1", stop("t1"));
        advance(DeferredStops.MAX_DEFERRAL_MILLIS);
        assertThat(eventsOfNextCheck()).singleElement().satisfies(event -> {
            assertThat(event.getId()).isEqualTo("n2");
            assertThat(event.getAttributesList()).extracting(Label::getValue).contains("timed-out");
        });
        stop("t2");
        advance(RouteConvergence.SLOW_ACK_MILLIS);
        assertThat(eventsOfNextCheck()).as("only the awaited nodes change").isEmpty();
    }

    private List<Event> eventsOfNextCheck() {
        ClusterState before = state.current();
        Mutation settle = Mutation.newBuilder().setSettleRoutes(convergence
                .check(before, node -> ackedIndexes.getOrDefault(node.getId(), 0L), state.nowMillis()).orElseThrow())
                .build();
        state.apply(settle);
        return TransactionWithEvents.of(before, Transaction.newBuilder().addMutations(settle).build(), "")
                .transaction().getEventsList();
    }

    private void closeSession(String node) {
        advance(1);
        state.apply(Mutation.newBuilder()
                .setLoseSession(LoseSession.newBuilder().setNodeId(node).setSessionId(node)).build());
    }

    private List<String> timedOutNodes() {
        return DeferredStops.settledRoutes(state.current()).getTimedOutNodeIdsList();
    }

    @Test
    void doesNotWaitForADownNode() {
        ackedIndexes.put("n1", stop("t1"));
        state.apply(Mutation.newBuilder().setSetNodeState(
                SetNodeState.newBuilder().setNodeId("n2").setState(NodeState.NODE_STATE_DOWN)).build());
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_RUNNING);
        advance(RouteConvergence.GRACE_MILLIS);
        assertThat(effectiveDesiredState("t1")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void stopsAnUnroutedTaskImmediately() {
        stop("t4");
        assertThat(effectiveDesiredState("t4")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        stop("t3");
        assertThat(effectiveDesiredState("t3")).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(DeferredStops.settledRoutes(state.current())).isEqualTo(SettledRoutes.getDefaultInstance());
    }
}
