package dev.mure.manager.api.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.ReportResponse;
import dev.mure.v1.SessionLost;
import dev.mure.v1.SessionOpened;
import dev.mure.v1.Task;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how the leader turns a manager's report about its agents into mutations. */
class AgentReportTest {

    private final FakeState state = new FakeState();

    @Test
    void createsAnUnknownNode() throws RejectedException {
        decide(opened("n1", "one", "s1"));
        Node node = state.current().node("n1").orElseThrow();
        assertThat(node.getName()).isEqualTo("one");
        assertThat(node.getAvailability()).isEqualTo(Node.Availability.ACTIVE);
        assertThat(node.getSession().getManagerId()).isEqualTo("m1");
    }

    @Test
    void defaultsTheNodeNameToTheHostname() throws RejectedException {
        decide(opened("n1", "", "s1"));
        assertThat(state.current().node("n1").orElseThrow().getName()).isEqualTo("host");
        decide(opened("n1", "one", "s2"));
        assertThat(state.current().node("n1").orElseThrow().getName()).isEqualTo("one");
        decide(opened("n1", "", "s3"));
        assertThat(state.current().node("n1").orElseThrow().getName()).isEqualTo("one");
    }

    @Test
    void preservesTheNodesAvailabilityAndLabels() throws RejectedException {
        decide(opened("n1", "one", "s1"));
        Label zone = Label.newBuilder().setKey("zone").setValue("a").build();
        state.apply(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder()
                        .setId("n1")
                        .setName("one")
                        .setAvailability(Node.Availability.PAUSE)
                        .addLabels(zone))
                .build());
        decide(opened("n1", "renamed", "s2"));
        Node node = state.current().node("n1").orElseThrow();
        assertThat(node.getName()).isEqualTo("renamed");
        assertThat(node.getAvailability()).isEqualTo(Node.Availability.PAUSE);
        assertThat(node.getLabelsList()).containsExactly(zone);
    }

    @ParameterizedTest
    @EnumSource(names = {"TASK_STATE_PREPARING", "TASK_STATE_RUNNING", "TASK_STATE_FAILED"})
    void isIdempotent(TaskState observedState) throws RejectedException {
        ReportRequest report = observed("n1", "s1", "t1", observedState).toBuilder()
                .mergeFrom(opened("n1", "one", "s1"))
                .build();
        createTask("t1", "n1");
        decide(report);
        long index = state.current().index();
        assertThat(decide(report)).isEmpty();
        assertThat(state.current().index()).isEqualTo(index);
        decide(lost("n1", "s1"));
        assertThat(decide(lost("n1", "s1"))).isEmpty();
    }

    @Test
    void acceptsObservationsFromASessionOpenedInTheSameReport() throws RejectedException {
        createTask("t1", "n1");
        decide(opened("n1", "one", "s1").toBuilder()
                .mergeFrom(observed("n1", "s1", "t1", TaskState.TASK_STATE_RUNNING))
                .build());
        assertThat(state.current().task("t1").orElseThrow().getStatus().getState())
                .isEqualTo(TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void ignoresStaleAndMismatchedEntries() throws RejectedException {
        createTask("t1", "n1");
        createTask("t2", "n2");
        decide(opened("n1", "one", "s1"));
        assertThat(decide(observed("n1", "older", "t1", TaskState.TASK_STATE_RUNNING))).isEmpty();
        assertThat(decide(observed("n1", "s1", "t2", TaskState.TASK_STATE_RUNNING))).isEmpty();
        assertThat(decide(observed("n1", "s1", "nobodys", TaskState.TASK_STATE_RUNNING))).isEmpty();
        assertThat(decide(observed("nowhere", "s1", "t1", TaskState.TASK_STATE_RUNNING))).isEmpty();
        assertThat(decide(lost("n1", "older"))).isEmpty();
        assertThat(decide(lost("nowhere", "s1"))).isEmpty();
        assertThat(decide(observed("n1", "s1", "t1", TaskState.TASK_STATE_RUNNING))).hasSize(1);
        assertThat(decide(observed("n1", "s1", "t1", TaskState.TASK_STATE_STARTING))).isEmpty();
    }

    @Test
    void discardsOnlyTasksThatTheLeaderDoesNotKnowEither() throws RejectedException {
        createTask("t1", "n1");
        ReportRequest.Builder report = opened("n1", "one", "s1").toBuilder();
        report.getOpenedBuilder(0).addUnknownTaskIds("t1").addUnknownTaskIds("t9");
        decide(report.build());
        assertThat(state.current().task("t1").orElseThrow().getDesired().getState())
                .isEqualTo(TaskState.TASK_STATE_NEW);
        Task discarded = state.current().task("t9").orElseThrow();
        assertThat(discarded.getDesired().getState()).isEqualTo(TaskState.TASK_STATE_REMOVE);
        assertThat(discarded.getNodeId()).isEqualTo("n1");
    }

    private List<Mutation> decide(ReportRequest report) throws RejectedException {
        DecisionResult<ReportResponse> result = new AgentReport(report).decide(state.current(), 1);
        if (!result.mutations().isEmpty()) {
            state.apply(result.mutations(), Optional.empty());
        }
        assertThat(result.response().getIndex()).isEqualTo(state.current().index());
        return result.mutations();
    }

    private static ReportRequest opened(String nodeId, String name, String sessionId) {
        return ReportRequest.newBuilder()
                .setManagerId("m1")
                .addOpened(SessionOpened.newBuilder()
                        .setNodeId(nodeId)
                        .setNodeName(name)
                        .setSessionId(sessionId)
                        .setDescription(NodeMutations.agent().setHostname("host")))
                .build();
    }

    private static ReportRequest lost(String nodeId, String sessionId) {
        return ReportRequest.newBuilder()
                .setManagerId("m1")
                .addLost(SessionLost.newBuilder().setNodeId(nodeId).setSessionId(sessionId))
                .build();
    }

    private static ReportRequest observed(String nodeId, String sessionId, String taskId, TaskState observedState) {
        return ReportRequest.newBuilder()
                .setManagerId("m1")
                .addObserved(NodeObservations.newBuilder()
                        .setNodeId(nodeId)
                        .setSessionId(sessionId)
                        .addObservations(TaskObservation.newBuilder()
                                .setTaskId(taskId)
                                .setStatus(TaskStatus.newBuilder().setState(observedState))))
                .build();
    }

    private void createTask(String id, String nodeId) {
        state.apply(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId(id).setNodeId(nodeId)).build());
    }
}
