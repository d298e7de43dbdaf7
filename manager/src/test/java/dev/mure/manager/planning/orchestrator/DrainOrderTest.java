package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.client.outcome.ProblemRule;
import dev.mure.manager.operations.object.MoveScenario;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.forecast.NodeForecast;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PlannedDeparture.Fate;
import dev.mure.v1.PutNode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMove;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that a drain of n1 stops the global service {@code logs} after {@code web}. */
class DrainOrderTest {

    private static Scenario withLogs(Scenario cluster, String... volumes) {
        TaskSpec.Builder spec = TaskSpec.newBuilder();
        spec.getPlacementBuilder().addConstraints("node.id==n1");
        for (String volume : volumes) {
            spec.getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource(volume).setTarget("/v");
        }
        return cluster.commit(
                Mutation.newBuilder()
                        .setPutRevision(Revision.newBuilder().setServiceId("logs").setNumber(1).setTask(spec)),
                Mutation.newBuilder().setPutService(Service.newBuilder().setId("logs").setName("logs").setRevision(1)
                        .setGlobal(GlobalMode.getDefaultInstance())))
                .settleFor(6_000);
    }

    private static Scenario drain(Scenario cluster) {
        return cluster.availability("n1", Node.Availability.DRAIN);
    }

    private static Optional<Task> logsTask(Scenario cluster) {
        return cluster.state().tasksOfService("logs").stream()
                .filter(task -> task.getOnlyNodeId().equals("n1") && TaskStates.isDesired(task)).findFirst();
    }

    private static Explanations explain(Scenario cluster) {
        return new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY);
    }

    @Test
    void aGlobalTaskRunsUntilTheLastReplicaHasStopped() {
        Scenario web = drain(withLogs(Scenario.nodes(2).create("v1", 4)));
        do {
            assertThat(logsTask(web).isPresent()).isEqualTo(web.state().tasksOnNode("n1").stream()
                    .anyMatch(task -> task.getOnlyNodeId().isEmpty() && TaskStates.occupiesNode(task)));
        } while (web.stepAgents());
        assertThat(web.state().tasksOnNode("n1")).noneMatch(TaskStates::occupiesNode);
        assertThat(explain(web).of(web.state().node("n1").orElseThrow())).noneMatch(ProblemRule::isProblem);
    }

    @Test
    void itStaysWithAReplicaThatCannotMoveAndStopsOnceThatIsGone() {
        Scenario web = drain(withLogs(Scenario.nodes(1).create("v1", 1))).leaderChange().nodeUp("n1").settleFor(60_000);
        assertThat(explain(web).ofNodeOnly(web.state().node("n1").orElseThrow()).getFirst().getDetailsList())
                .contains("logs.n1: is global: it stops after the node's other tasks");
        assertThat(logsTask(web.remove().settle())).isEmpty();
    }

    @Test
    void itWaitsForARunningJob() {
        Scenario job = drain(withLogs(Scenario.nodes(1).createJob("v1", 1, 1, RestartPolicy.Condition.NONE))).settle();
        assertThat(logsTask(job)).isPresent();
        assertThat(logsTask(job.observe(1, TaskState.TASK_STATE_COMPLETE))).isEmpty();
    }

    @Test
    void itSurvivesADrainThatIsReverted() {
        Scenario web = withLogs(Scenario.nodes(2).create("v1", 2), "positions");
        Task before = logsTask(web).orElseThrow();
        assertThat(logsTask(drain(web).availability("n1", Node.Availability.ACTIVE).settle())).contains(before);
    }

    @Test
    void itIsNotRestartedOnTheDrainedNode() {
        Scenario web = drain(withLogs(Scenario.nodes(1).create("v1", 1)));
        assertThat(logsTask(web.observe(logsTask(web).orElseThrow(), TaskState.TASK_STATE_FAILED))).isEmpty();
    }

    @Test
    void itDoesNotWaitOnANodeThatIsDown() {
        assertThat(logsTask(drain(withLogs(Scenario.nodes(1).create("v1", 1))).nodeDown("n1"))).isEmpty();
    }

    @Test
    void itDoesNotWaitForAReplicaThatWaitsForItsData() {
        assertThat(logsTask(drain(withLogs(new MoveScenario().web)).settle())).isEmpty();
    }

    @Test
    void itDoesNotKeepASharedVolumeFromMoving() throws RejectedException {
        MoveScenario move = new MoveScenario();
        assertThat(logsTask(withLogs(move.web, "data"))).isPresent();
        drain(move.web);
        move.moveTo("n2").runUntil(VolumeMove.Phase.COMPLETED);
        assertThat(move.web.settle().placement()).isEqualTo("1@n2");
    }

    @Test
    void thePlanDoesNotCountItAsBlocked() {
        Scenario job = withLogs(Scenario.nodes(1).createGlobalJob("v1"));
        NodeForecast forecast = NodeForecast.of(job.state(), "n1", List.of(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId("n1").setName("n1").setAvailability(Node.Availability.DRAIN))
                .build()), job.now(), () -> true);
        assertThat(forecast.departures()).extracting(NodeForecast.Departure::fate)
                .containsExactlyInAnyOrder(Fate.FINISHES, Fate.ENDS);
        assertThat(forecast.stoppedServiceIds()).containsExactly("logs");
    }
}
