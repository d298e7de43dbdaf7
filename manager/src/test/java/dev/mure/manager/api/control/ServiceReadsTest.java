package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.Consistency;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.DesiredState;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.ListRolloutsRequest;
import dev.mure.v1.ListRolloutsResponse;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeState;
import dev.mure.v1.Revision;
import dev.mure.v1.RevisionView;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.RolloutView;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import io.grpc.StatusRuntimeException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the calls that read services and their tasks, revisions and rollouts. */
class ServiceReadsTest extends SampleServicesFixture {

    @ParameterizedTest
    @CsvSource({"web,abc1", "WEB,abc1", "abc1,abc1", "abc,abc", "abc2,abc2", "xy,xyz1", "xyz1,xyz1"})
    void findsByIdThenNameThenPrefix(String reference, String id) {
        assertThat(get(reference).getService().getId()).isEqualTo(id);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ab   | INVALID_ARGUMENT | service ab is ambiguous (3 matches found)
            nope | NOT_FOUND        | service nope not found
            a b  | NOT_FOUND        | service "a b" not found
            """)
    void reportsUnknownAndAmbiguousServices(String reference, String code, String message) {
        assertThatThrownBy(() -> get(reference)).isInstanceOf(StatusRuntimeException.class)
                .hasMessage(code + ": " + message);
    }

    @Test
    void tasksOnADownNodeDoNotCountAsRunning() {
        addNode("n1", "alpha");
        addNode("n2", "beta");
        addTask("t1", "abc1", 1, 1, TaskState.TASK_STATE_SHUTDOWN, TaskState.TASK_STATE_RUNNING, "n1");
        addTask("t2", "abc1", 1, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n2");
        assertThat(get("web").getService().getRunningTasks()).isEqualTo(2);
        manager.state.apply(Mutation.newBuilder()
                .setSetNodeState(SetNodeState.newBuilder().setNodeId("n1").setState(NodeState.NODE_STATE_DOWN))
                .build());
        assertThat(get("web").getService().getRunningTasks()).isEqualTo(1);
        ListTasksResponse tasks = control.listTasks(ListTasksRequest.newBuilder().addServices("web").build());
        assertThat(tasks.getTasksList()).extracting(TaskView::getLost).containsExactly(false, true);
    }

    @Test
    void returnsAServiceWithItsSpecAndTaskCounts() {
        addNode("n1", "alpha");
        addTask("t1", "abc1", 1, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        addTask("t2", "abc1", 2, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_PREPARING, "n1");
        GetServiceResponse response = get("web");
        assertThat(response.getStale()).isFalse();
        assertThat(response.getIndex()).isEqualTo(manager.state.current().index());
        assertThat(response.getService().getSpec().getTask().getContainer().getImage()).isEqualTo("redis:3");
        assertThat(response.getService().getRunningTasks()).isEqualTo(1);
        assertThat(response.getService().getDesiredTasks()).isEqualTo(2);
        assertThat(response.getService().hasRollout()).isFalse();
    }

    @Test
    void listsServicesByNameWithFilters() {
        assertThat(names(ListServicesRequest.getDefaultInstance())).containsExactly("abc2", "cache", "db", "web");
        assertThat(names(ListServicesRequest.newBuilder().addNames("c").addNames("we").build()))
                .containsExactly("cache", "web");
        assertThat(names(ListServicesRequest.newBuilder().addIds("abc2").addIds("xyz").build())).containsExactly("abc2",
                "db");
        assertThat(names(ListServicesRequest.newBuilder().addLabels("of").addLabels("of=web").build()))
                .containsExactly("web");
        assertThat(names(ListServicesRequest.newBuilder().addLabels("other").build())).isEmpty();
    }

    @Test
    void listsTasksByServiceSlotAndAge() {
        addTask("t1", "abc1", 2, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        addTask("t2", "abc1", 1, 1, TaskState.TASK_STATE_SHUTDOWN, TaskState.TASK_STATE_SHUTDOWN, "n2");
        addTask("t3", "abc1", 1, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n2");
        addTask("t4", "abc2", 1, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        addNode("n1", "alpha");
        assertThat(taskIds(ListTasksRequest.getDefaultInstance())).containsExactly("t4", "t3", "t2", "t1");
        assertThat(taskIds(ListTasksRequest.newBuilder().addServices("web").build())).containsExactly("t3", "t2", "t1");
        assertThat(taskIds(ListTasksRequest.newBuilder().addServices("web").addServices("abc1").build()))
                .containsExactly("t3", "t2", "t1");
        assertThat(taskIds(ListTasksRequest.newBuilder().addNodes("alpha").build())).containsExactly("t4", "t1");
        assertThat(taskIds(ListTasksRequest.newBuilder().addNodes("n2").build())).containsExactly("t3", "t2");
        assertThat(taskIds(ListTasksRequest.newBuilder().addDesiredStates(TaskState.TASK_STATE_SHUTDOWN).build()))
                .containsExactly("t2");
        assertThat(taskIds(ListTasksRequest.newBuilder().addNames("web.1").build())).containsExactly("t3", "t2");
        assertThat(taskIds(ListTasksRequest.newBuilder().addIds("t1").addIds("t4").build())).containsExactly("t4",
                "t1");
        ListTasksResponse single = control.listTasks(ListTasksRequest.newBuilder().addIds("t1").build());
        assertThat(single.getTasks(0).getServiceName()).isEqualTo("web");
        assertThat(single.getTasks(0).getImage()).isEqualTo("redis:3");
        assertThat(single.getTasks(0).getNodeName()).isEqualTo("alpha");
        assertThatThrownBy(() -> taskIds(ListTasksRequest.newBuilder().addServices("nope").build()))
                .hasMessage("NOT_FOUND: service nope not found");
    }

    @Test
    void countsTheSlotsOfAGlobalServiceAndNamesItsTasksByNode() {
        manager.state.apply(Mutation.newBuilder()
                .setPutService(manager.state.current()
                        .service("abc1")
                        .orElseThrow()
                        .toBuilder()
                        .setGlobal(GlobalMode.getDefaultInstance()))
                .build());
        for (int slot = 1; slot <= 3; slot++) {
            manager.state.apply(Mutation.newBuilder()
                    .setCreateTask(Task.newBuilder()
                            .setId("t" + slot)
                            .setServiceId("abc1")
                            .setSlot(slot)
                            .setOnlyNodeId("n" + slot)
                            .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING)))
                    .build());
        }
        assertThat(get("web").getService().getDesiredTasks()).isEqualTo(3);
        ListTasksResponse named = control.listTasks(ListTasksRequest.newBuilder().addNames("web.n2").build());
        assertThat(named.getTasksList()).extracting(view -> view.getTask().getId(), TaskView::getGlobal)
                .containsExactly(tuple("t2", true));
    }

    @Test
    void listsTheRevisionsNewestFirst() {
        addRevision("abc1", 2, "redis:4", true);
        addRevision("abc1", 3, "redis:5", false);
        manager.state.apply(Mutation.newBuilder()
                .setPutService(manager.state.current().service("abc1").orElseThrow().toBuilder().setRevision(3))
                .build());
        addNode("n1", "alpha");
        addTask("t1", "abc1", 1, 2, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        addTask("t2", "abc1", 2, 3, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        addTask("t3", "abc1", 3, 3, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        assertThat(control.listRevisions(ListRevisionsRequest.newBuilder().setService("web").build())
                .getRevisionsList())
                .extracting(view -> view.getRevision().getNumber(), RevisionView::getCurrent,
                        RevisionView::getRollbackTarget, RevisionView::getRunningTasks)
                .containsExactly(tuple(3L, true, false, 2), tuple(2L, false, true, 1), tuple(1L, false, false, 0));
    }

    @Test
    void showsTheTaskSpecOfARevision() {
        addRevision("abc1", 2, "redis:4", false);
        GetServiceRequest.Builder request = GetServiceRequest.newBuilder().setService("web").setRevision(2);
        assertThat(control.getService(request.build()).getService().getSpec().getTask().getContainer().getImage())
                .isEqualTo("redis:4");
        assertThat(control.getService(request.build()).getService().getRevision()).isEqualTo(1);
        assertThatThrownBy(() -> control.getService(request.setRevision(7).build()))
                .hasMessage("NOT_FOUND: service web has no revision 7: the retained revisions are 1, 2");
    }

    @Test
    void listsRolloutsByServiceName() {
        for (String id : List.of("abc1", "abc2")) {
            manager.state.apply(Mutation.newBuilder()
                    .setPutRollout(Rollout.newBuilder()
                            .setServiceId(id)
                            .setState(RolloutState.ROLLOUT_STATE_UPDATING)
                            .setToRevision(1))
                    .build());
        }
        ListRolloutsResponse all = control.listRollouts(ListRolloutsRequest.getDefaultInstance());
        assertThat(all.getRolloutsList()).extracting(RolloutView::getServiceName).containsExactly("db", "web");
        assertThat(all.getClockMillis()).isEqualTo(manager.state.nowMillis());
        assertThat(all.getIndex()).isEqualTo(manager.state.current().index());
        assertThat(control.listRollouts(ListRolloutsRequest.newBuilder().addServices("web").addServices("abc1").build())
                .getRolloutsList()).hasSize(1);
        assertThatThrownBy(() -> control.listRollouts(ListRolloutsRequest.newBuilder().addServices("cache").build()))
                .hasMessage("NOT_FOUND: service cache has no rollout: nothing was replaced since it was created or last"
                        + " changed");
    }

    @Test
    void servesOnlyStaleReadsWithoutALeader() {
        manager.decisions.leading(false);
        manager.leadership.leader = Optional.empty();
        assertThat(control
                .getService(GetServiceRequest.newBuilder().setService("web")
                        .setConsistency(Consistency.CONSISTENCY_STALE).build())
                .getStale()).isTrue();
        assertThatThrownBy(() -> get("web")).hasMessageStartingWith("UNAVAILABLE: no leader: ")
                .hasMessageContaining("try again");
    }

    @Test
    void readsBackACreatedService() {
        control.createService(
                CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis("fresh", "redis:3.0.6")).build());
        ServiceSpec spec = get("fresh").getService().getSpec();
        assertThat(spec).isEqualTo(SpecDefaults.complete(SpecSamples.redis("fresh", "redis:3.0.6")));
    }

    @Test
    void taskOfAnIdenticalOlderRevisionIsUpToDate() {
        for (long number : List.of(2L, 3L)) {
            manager.state.apply(Mutation.newBuilder()
                    .setPutRevision(Revision.newBuilder()
                            .setServiceId("abc1")
                            .setNumber(number)
                            .setTask(SpecSamples.redis("web", number == 2 ? "redis:broken" : "redis:3").getTask()))
                    .build());
        }
        manager.state.apply(Mutation.newBuilder()
                .setPutService(manager.state.current().service("abc1").orElseThrow().toBuilder().setRevision(3))
                .build());
        for (int slot = 1; slot <= 3; slot++) {
            addTask("t" + slot, "abc1", slot, slot, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "");
        }

        assertThat(control.listTasks(ListTasksRequest.newBuilder().addServices("web").build()).getTasksList())
                .extracting(view -> view.getTask().getRevision(), view -> view.getUpToDate())
                .containsExactly(tuple(1L, true), tuple(2L, false), tuple(3L, true));
    }

    @Test
    void staleResponseReportsSinceWhenNoLeaderIsKnown() {
        ListServicesRequest stale =
                ListServicesRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).build();
        assertThat(control.listServices(stale).getStale()).isTrue();
        assertThat(control.listServices(stale).getStaleness().hasNoLeaderSince()).as("a leader is known").isFalse();

        manager.leadership.leader = Optional.empty();
        manager.quorum.leaderlessSince = Optional.of(Instant.ofEpochSecond(1_000));
        manager.quorum.lost = Optional.of("2 of 3 managers are unreachable");

        assertThat(control.listServices(stale).getStaleness().getNoLeaderSince().getSeconds()).isEqualTo(1_000);
        assertThat(control.listServices(stale).getServicesCount()).isEqualTo(4);
    }

    private GetServiceResponse get(String reference) {
        return control.getService(GetServiceRequest.newBuilder().setService(reference).build());
    }

    private List<String> names(ListServicesRequest request) {
        return control.listServices(request).getServicesList().stream().map(view -> view.getSpec().getName()).toList();
    }
}
