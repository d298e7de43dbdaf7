package dev.mure.manager.planning.explain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.client.outcome.ProblemRule;
import dev.mure.manager.operations.object.MoveScenario;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.Explanation;
import dev.mure.v1.GetNodeReadinessResponse.Awaited;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.ManagerStatus;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.ReadinessChecked;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests what the activation of n1 waits for. */
class NodeReadinessTest {

    private static List<String> awaited(Scenario cluster, Optional<AgentResponse> agent) {
        return new NodeReadiness(cluster.state(), cluster.state().node("n1").orElseThrow(), cluster.now(), agent)
                .findAwaited(GetSwarmStatusResponse.getDefaultInstance(), 0).stream().map(Awaited::getName).toList();
    }

    private static List<String> awaited(Scenario cluster, ReadinessChecked.Builder checked) {
        return awaited(cluster, Optional.of(AgentResponse.newBuilder().setReadinessChecked(checked).build()));
    }

    private static List<String> awaited(Scenario cluster) {
        return awaited(cluster, ReadinessChecked.newBuilder().addAllRunningTaskIds(
                cluster.state().tasksOnNode("n1").stream().filter(TaskStates::isRunning).map(Task::getId).toList()));
    }

    private static List<Explanation> findings(Scenario cluster) {
        return new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY).all();
    }

    @Test
    void aNodeThatIsListedAsReadyMustAlsoRespondAndStayUp() {
        Scenario cluster = Scenario.nodes(1);
        assertThat(awaited(cluster)).isEmpty();
        assertThat(awaited(cluster, Optional.empty())).containsExactly("agent");
        assertThat(awaited(cluster, ReadinessChecked.newBuilder().setShuttingDown(true))).containsExactly("agent");
        assertThat(awaited(cluster.reportShutdown("n1", true))).containsExactly("agent");
    }

    @Test
    void theAgentMustConfirmARunningTask() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle();
        assertThat(awaited(web, ReadinessChecked.newBuilder())).containsExactly("web.1");
    }

    @Test
    void waitsForADatabaseThroughAReboot() {
        Scenario db = new MoveScenario().web.availability("n1", Node.Availability.DRAIN).settle().nodeDown("n1");
        assertThat(awaited(db.availability("n1", Node.Availability.ACTIVE))).containsExactly("agent", "web.1");
        assertThat(awaited(db.nodeUp("n1"))).containsExactly("web.1");
        assertThat(awaited(db.settle())).isEmpty();
        assertThat(findings(db)).isEmpty();
    }

    @Test
    void waitsForACrashLoopAsLongAsExplainReportsIt() {
        Scenario web = Scenario.nodes(1).createGlobal("v1").settle();
        web.observe(1, TaskState.TASK_STATE_FAILED).settleFor(6_000).observe(1, TaskState.TASK_STATE_FAILED);
        assertThat(awaited(web)).containsExactly("web.n1");
        assertThat(web.settleFor(11_000).countRunning("v1")).isOne();
        assertThat(awaited(web)).containsExactly("web.n1");
        assertThat(awaited(web.settleFor(30_000))).isEmpty();
        assertThat(findings(web)).isEmpty();
    }

    @Test
    void waitsForATaskThatFailsAfterItsEarlyPass() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle();
        Task task = web.state().tasks().iterator().next();
        Mutation.Builder report = Mutation.newBuilder();
        report.getObserveTaskBuilder().setTaskId(task.getId()).setNodeId("n1")
                .setSessionId(web.state().node("n1").orElseThrow().getSession().getId()).setStatus(task.getStatus())
                .getStatusBuilder().getContainerBuilder().setProvisionalHealth(ProvisionalHealth.FAILING);

        assertThat(awaited(web.commit(report))).containsExactly("web.1");
    }

    @Test
    void ignoresJobsAndPreparedSuccessors() {
        assertThat(awaited(Scenario.nodes(1).createGlobalJob("hang").settle())).isEmpty();
        assertThat(awaited(Scenario.nodes(1).create("v1", 1).settleFor(6_000).update("v2"))).isEmpty();
    }

    @Test
    void theReplicasThatADrainHasPiledAreNoProblem() {
        Scenario web = Scenario.nodes(2).create("v1", 2).settleFor(6_000).availability("n1", Node.Availability.DRAIN)
                .settle().availability("n1", Node.Availability.ACTIVE).settleFor(400_000);
        assertThat(awaited(web)).isEmpty();
        assertThat(findings(web)).isNotEmpty().noneMatch(ProblemRule::isProblem);
    }

    @Test
    void aManagerMustVoteAndHaveReachedTheIndex() {
        ManagerStatus.Builder manager = ManagerStatus.newBuilder().setNodeId("m1");
        assertThat(reasons(manager)).containsExactly("has not joined the other managers");
        assertThat(reasons(manager.setVoter(true))).containsExactly("unreachable");
        assertThat(reasons(manager.setReachable(true))).containsExactly("has not caught up with the leader");
        assertThat(reasons(manager.setLag(11))).containsExactly("has not caught up with the leader");
        assertThat(reasons(manager.setLag(10))).isEmpty();
    }

    private static List<String> reasons(ManagerStatus.Builder manager) {
        Node withoutAgent = Node.newBuilder().setId("m1").setManager(ManagerRole.getDefaultInstance()).build();
        return new NodeReadiness(Scenario.nodes(0).state(), withoutAgent, 0, Optional.empty())
                .findAwaited(GetSwarmStatusResponse.newBuilder().setIndex(100).addManagers(manager).build(), 90)
                .stream().map(Awaited::getReason).toList();
    }
}
