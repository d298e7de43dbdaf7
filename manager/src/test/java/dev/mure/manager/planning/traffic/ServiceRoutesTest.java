package dev.mure.manager.planning.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.v1.Cluster;
import dev.mure.v1.DesiredState;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Service;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the routes of a service that has one task on each of two nodes. */
class ServiceRoutesTest {

    private final FakeState state = new FakeState();

    @BeforeEach
    void setUp() {
        Service.Builder web = Service.newBuilder().setId("web").setName("web")
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(2));
        web.getEndpointBuilder().addPorts(IngressPort.newBuilder().setTargetPort(80).setPublishedPort(8080));
        state.apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")).build(),
                Mutation.newBuilder().setPutService(web).build());
        for (String node : List.of("n1", "n2")) {
            state.apply(
                    Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId(node).setName(node)
                            .setAvailability(Node.Availability.ACTIVE)).build(),
                    Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(node).setSessionId(node)
                            .setDescription(NodeMutations.agent().setTrafficAddress(node + ":7373"))).build(),
                    Mutation.newBuilder().setCreateTask(Task.newBuilder().setId("on-" + node).setServiceId("web")
                            .setNodeId(node)
                            .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING))
                            .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_RUNNING))).build());
        }
    }

    private Route markDown(String node) {
        state.apply(Mutation.newBuilder().setSetNodeState(
                SetNodeState.newBuilder().setNodeId(node).setState(NodeState.NODE_STATE_DOWN)).build());
        return ServiceRoutes.of(state.current(), "web").orElseThrow();
    }

    /** Models tasks that are pinned to their node; the planners would shut down any others. */
    @Test
    void tasksOnADownNodeAreFallbackTargets() {
        Route oneDown = markDown("n1");
        assertThat(oneDown.getTargetsList()).extracting(RouteTarget::getTaskId).containsExactly("on-n2");
        assertThat(oneDown.getDisconnectedList()).extracting(RouteTarget::getTaskId).containsExactly("on-n1");
        assertThat(oneDown.getTasksExpected()).isTrue();
        Route bothDown = markDown("n2");
        assertThat(bothDown.getTargetsList()).isEmpty();
        assertThat(bothDown.getDisconnectedList()).extracting(RouteTarget::getTrafficAddress).containsExactly("", "");
        assertThat(bothDown.getTasksExpected()).as("nothing replaces them").isFalse();
    }
}
