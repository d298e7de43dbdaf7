package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Task;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a node that is down while the cluster has an extended grace period. */
class NodeGraceTest {

    private final Scenario web = Scenario.nodes(2).agentFeatureLevel("n1", FeatureLevel.CURRENT)
            .agentFeatureLevel("n2", FeatureLevel.CURRENT)
            .updateCluster(cluster -> cluster.setExtendedNodeGrace(Durations.fromMinutes(10)));

    private String silenceFirstReplica() {
        String node = web.create("v1", 2).settleFor(60_000).newest(1).getNodeId();
        web.nodeDown(node);
        return node;
    }

    @Test
    void replacesTasksOnlyWhenThePeriodIsOver() {
        silenceFirstReplica();

        assertThat(web.advance(594_999).tasks(1)).hasSize(1);
        assertThat(web.advance(1).tasks(1)).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"ANY", "NONE"})
    void aNodeThatReturnsKeepsItsTasks(RestartPolicy.Condition condition) {
        String node = web.create("v1", 2, restart -> restart.setCondition(condition)).settle().newest(1).getNodeId();

        web.nodeDown(node).settleFor(60_000).nodeUp(node).advance(600_000);

        assertThat(web.slot(1)).isEqualTo("v1 running/running");
    }

    @Test
    void aNewLeaderRestartsThePeriod() {
        silenceFirstReplica();

        assertThat(web.advanceWithoutLeader(600_000).leaderChange().advance(599_999).tasks(1)).hasSize(1);
        assertThat(web.advance(1).tasks(1)).hasSize(2);
    }

    @Test
    void requestsAndNewTasksAvoidTheNodeAsEarlyAsWithTheDefault() {
        String node = silenceFirstReplica();
        web.publish(80).scale(4).settle();

        assertThat(ServiceRoutes.of(web.state(), web.service().getId()).orElseThrow().getTargetsList()).hasSize(3)
                .noneMatch(target -> target.getNodeId().equals(node));
        assertThat(web.state().node(node).orElseThrow().getMessage()).doesNotContain("grace");
        assertThat(
                new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all().getFirst().getDetailsList())
                .contains("it keeps its tasks for the node grace of 10m0s; drain it to replace them now");
    }

    @ParameterizedTest
    @ValueSource(strings = {"drain", "remove", "update", "default"})
    void anOperatorEndsTheWait(String action) {
        String node = silenceFirstReplica();
        switch (action) {
            case "drain" -> web.availability(node, Node.Availability.DRAIN);
            case "remove" -> web.removeNode(node);
            case "update" -> web.update("v2");
            default -> web.updateCluster(cluster -> cluster.setExtendedNodeGrace(Durations.fromSeconds(5)));
        }

        Task replacement = web.settleFor(60_000).newest(1);

        assertThat(replacement.getNodeId()).isNotEqualTo(node);
        assertThat(TaskStates.isRunning(replacement)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 8, 10, 14})
    void anUpdateCompletesWheneverTheNodeFallsSilent(int steps) {
        web.create("v1", 4).settleFor(60_000).update("v2").runAgentSteps(steps);

        web.nodeDown(web.newest(1).getNodeId()).settleFor(120_000);

        assertThat(web.update()).startsWith("completed");
    }
}
