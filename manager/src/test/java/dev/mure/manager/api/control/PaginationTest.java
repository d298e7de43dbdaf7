package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.ListRevisionsResponse;
import dev.mure.v1.ListRolloutsRequest;
import dev.mure.v1.ListRolloutsResponse;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutView;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the pagination of lists that are too long for one response. */
class PaginationTest extends SampleServicesFixture {

    @Test
    void rejectsAnOversizedResponse() {
        String text = "x".repeat(1 << 20);
        for (int i = 0; i < 17; i++) {
            manager.state.apply(Mutation.newBuilder()
                    .setCreateTask(Task.newBuilder()
                            .setId("big" + i)
                            .setServiceId("abc1")
                            .setSlot(i)
                            .setStatus(TaskStatus.newBuilder().setError(text)))
                    .build());
        }
        assertThatThrownBy(() -> control.listTasks(ListTasksRequest.getDefaultInstance()))
                .hasMessageStartingWith("RESOURCE_EXHAUSTED: the response would exceed 16 MiB");
        // With pagination, the list reaches a client whose message limit is 4 MiB.
        assertThat(listAllTaskPages(ListTasksRequest.newBuilder().setPageSize(1000))).hasSize(17);
    }

    private List<String> listAllTaskPages(ListTasksRequest.Builder request) {
        List<String> ids = new ArrayList<>();
        do {
            ListTasksResponse page = control.listTasks(request.build());
            assertThat(page.getTasksCount()).isBetween(1, request.getPageSize());
            page.getTasksList().forEach(view -> ids.add(view.getTask().getId()));
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        return ids;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 7, 8, 100})
    void taskPagesAddUpToTheFullList(int size) {
        addTask("t1", "abc1", 1, 1, TaskState.TASK_STATE_SHUTDOWN, TaskState.TASK_STATE_FAILED, "n1");
        addTask("t2", "abc1", 1, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        addTask("t3", "abc1", 10, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        addTask("t4", "abc1", 9, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        addTask("nobodys", "", 0, 0, TaskState.TASK_STATE_REMOVE, TaskState.TASK_STATE_RUNNING, "n1");
        addTask("t5", "abc2", 1, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        addTask("t6", "abc", 1, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING, "n1");
        assertThat(taskIds(ListTasksRequest.getDefaultInstance()))
                .containsExactly("t6", "t5", "t2", "t1", "t4", "t3", "nobodys");
        assertThat(listAllTaskPages(ListTasksRequest.newBuilder().setPageSize(size)))
                .isEqualTo(taskIds(ListTasksRequest.getDefaultInstance()));
    }

    @Test
    void pageTokenSurvivesInsertionsAndRemovals() {
        ListServicesRequest.Builder request = ListServicesRequest.newBuilder().setPageSize(2);
        ListServicesResponse first = control.listServices(request.build());
        assertThat(first.getServicesList()).extracting(ServiceView::getId).containsExactly("xyz1", "abc");
        addService("new1", "aaa");
        addService("new2", "dc");
        manager.state.apply(Mutation.newBuilder().setRemoveService("abc").build());
        assertThat(control.listServices(request.setPageToken(first.getNextPageToken()).build()).getServicesList())
                .extracting(ServiceView::getId).containsExactly("abc2", "new2");
    }

    @Test
    void rejectsAnInvalidPageToken() {
        for (String token : List.of("x", "!", "AAAA")) {
            assertThatThrownBy(() -> control.listNodes(ListNodesRequest.newBuilder().setPageToken(token).build()))
                    .hasMessageStartingWith("INVALID_ARGUMENT: page_token: \"" + token + "\" is invalid: use the");
        }
    }

    @Test
    void paginatesRevisionsRolloutsAndNodes() {
        addRevision("abc1", 2, "redis:4", true);
        addNode("n2", "beta");
        for (String id : List.of("abc1", "abc2")) {
            manager.state.apply(Mutation.newBuilder()
                    .setPutRollout(Rollout.newBuilder().setServiceId(id).setToRevision(1))
                    .build());
        }
        ListRevisionsResponse revisions =
                control.listRevisions(ListRevisionsRequest.newBuilder().setService("web").setPageSize(1).build());
        assertThat(revisions.getRevisionsList()).extracting(view -> view.getRevision().getNumber())
                .containsExactly(2L);
        assertThat(control.listRevisions(ListRevisionsRequest.newBuilder()
                .setService("web").setPageToken(revisions.getNextPageToken()).build()).getRevisionsList())
                .extracting(view -> view.getRevision().getNumber())
                .containsExactly(1L);
        ListRolloutsResponse rollouts = control.listRollouts(ListRolloutsRequest.newBuilder().setPageSize(1).build());
        assertThat(rollouts.getRolloutsList()).extracting(RolloutView::getServiceName).containsExactly("db");
        assertThat(control.listRollouts(
                ListRolloutsRequest.newBuilder().setPageToken(rollouts.getNextPageToken()).build()).getRolloutsList())
                .extracting(RolloutView::getServiceName).containsExactly("web");
        ListNodesResponse nodes = control.listNodes(ListNodesRequest.newBuilder().setPageSize(1).build());
        assertThat(nodes.getNodesList()).extracting(view -> view.getNode().getId()).containsExactly("n2");
        assertThat(nodes.getNextPageToken()).isNotEmpty();
    }
}
