package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PutNode;
import dev.mure.v1.SetManagerRole;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a node is declared down. */
class LivenessPlannerTest {

    private static NodeState stateOf(Scenario scenario) {
        return scenario.state().node("n1").map(Node::getState).orElseThrow();
    }

    private static Stream<String> nodes(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(number -> "n" + number);
    }

    private static long countDown(Scenario scenario) {
        return scenario.state().nodes().stream().filter(node -> node.getState() == NodeState.NODE_STATE_DOWN).count();
    }

    @Test
    void aNodeStaysReadyUntilTheGracePeriodExpires() {
        Scenario cluster = Scenario.nodes(1).sessionLost("n1").advance(4_999);
        assertThat(stateOf(cluster)).isEqualTo(NodeState.NODE_STATE_READY);
        cluster.advance(1);
        assertThat(stateOf(cluster)).isEqualTo(NodeState.NODE_STATE_DOWN);
        assertThat(cluster.state().node("n1").orElseThrow().getMessage())
                .isEqualTo("agent not heard from since 2023-11-14T22:13:21Z, longer than the grace period of 5s");
    }

    /**
     * Three missed heartbeats plus four seconds leave one second to get the node's tasks running elsewhere within
     * eight.
     */
    @Test
    void theLastMissedHeartbeatCountsTowardsTheGracePeriod() {
        Scenario cluster = Scenario.nodes(1).advance(10_000);
        cluster.updateCluster(settings -> settings.setHeartbeatPeriod(Durations.fromSeconds(1)));
        assertThat(stateOf(cluster.sessionLost("n1").advance(3_999))).isEqualTo(NodeState.NODE_STATE_READY);
        assertThat(stateOf(cluster.advance(1))).isEqualTo(NodeState.NODE_STATE_DOWN);
    }

    /** On a busy host, starting an agent takes longer than the grace period of an unresponsive node. */
    @Test
    void aRestartingAgentGetsThreeTimesTheGracePeriod() {
        Scenario cluster = Scenario.nodes(1).agentExited("n1").advance(14_999);
        assertThat(stateOf(cluster)).isEqualTo(NodeState.NODE_STATE_READY);
        cluster.advance(1);
        assertThat(stateOf(cluster)).isEqualTo(NodeState.NODE_STATE_DOWN);
        assertThat(cluster.state().node("n1").orElseThrow().getMessage())
                .endsWith("longer than the grace period of 15s");
    }

    @Test
    void reconnectingWithinTheGracePeriodChangesNothing() {
        Scenario web =
                Scenario.nodes(1).create("v1", 1).settle().sessionLost("n1").advance(4_000).nodeUp("n1")
                        .advance(60_000);
        assertThat(stateOf(web)).isEqualTo(NodeState.NODE_STATE_READY);
        assertThat(web.slot(1)).isEqualTo("v1 running/running");
    }

    @Test
    void aDownNodeBecomesReadyWhenItReconnects() {
        Scenario cluster = Scenario.nodes(1).nodeDown("n1").nodeUp("n1");
        assertThat(stateOf(cluster)).isEqualTo(NodeState.NODE_STATE_READY);
        assertThat(cluster.state().node("n1").orElseThrow().getMessage()).isEmpty();
    }

    @Test
    void aLeaderChangeDeclaresNoNodeDown() {
        Scenario web = Scenario.nodes(3).create("v1", 3).settle().advance(3_600_000).leaderChange().advance(60_000);
        assertThat(web.state().nodes()).allMatch(node -> node.getState() == NodeState.NODE_STATE_READY);
        assertThat(web.countRunning("v1")).isEqualTo(3);
    }

    /** The agent could not reconnect while there was no leader. */
    @Test
    void aNewLeaderRestartsTheGracePeriod() {
        Scenario cluster =
                Scenario.nodes(1).sessionLost("n1").advanceWithoutLeader(60_000).leaderChange().advance(4_999);
        assertThat(stateOf(cluster)).isEqualTo(NodeState.NODE_STATE_READY);
        cluster.advance(1);
        assertThat(stateOf(cluster)).isEqualTo(NodeState.NODE_STATE_DOWN);
    }

    @Test
    void afterAColdStartSlowHostsKeepTheirTasksEvenThroughALeaderChange() {
        Scenario web = withManager(Scenario.nodes(3)).create("v1", 3).settle().advance(60_000).coldStart();
        nodes(1, 3).forEach(web::sessionLost);
        web.advance(2_000).nodeUp("n2").leaderChange().advance(25_000).nodeUp("n3").advance(2_999);
        assertThat(countDown(web)).isZero();
        assertThat(web.state().tasks()).hasSize(3);

        assertThat(stateOf(web.advance(1))).isEqualTo(NodeState.NODE_STATE_DOWN);
        assertThat(countDown(web)).isOne();
    }

    @Test
    void afterAColdStartAnAgentThatHasReturnedGetsTheNormalGracePeriod() {
        Scenario cluster = withManager(Scenario.nodes(1)).advance(60_000).coldStart().sessionLost("n1");
        cluster.advance(1_000).nodeUp("n1").sessionLost("n1").advance(5_000);
        assertThat(stateOf(cluster)).isEqualTo(NodeState.NODE_STATE_DOWN);
    }

    /** The window of 155 nodes is one second. All sessions are on one manager. */
    @ParameterizedTest(name = "of {0} nodes, {1} lost and {2} others reconnected: down after {3} ms")
    @CsvSource({"155, 1, 29, 5000", "155, 40, 4, 5000", "155, 1, 30, 13000", "155, 40, 5, 13000", "155, 155, 0, 9000",
        "30, 1, 29, 5000", "30, 30, 0, 5000"})
    @Tag("long")
    @Tag("nodes")
    void onlyAStormOrALostManagerOfALargeClusterExtendsTheGracePeriod(int size, int lost, int reconnected,
            long downAfterMillis) {
        Scenario cluster = Scenario.nodes(size).advance(60_000);
        nodes(1, lost + reconnected).forEach(cluster::sessionLost);
        cluster.advance(2_000);
        nodes(lost + 1, lost + reconnected).forEach(cluster::nodeUp);
        assertThat(countDown(cluster.advance(downAfterMillis - 2_001))).isZero();
        assertThat(countDown(cluster.advance(1))).isEqualTo(lost);
    }

    @Test
    @Tag("long")
    @Tag("nodes")
    void aNewLeaderWaitsForAgentsThatHaveBackedOff() {
        Scenario cluster = Scenario.nodes(155).advance(60_000).sessionLost("n1").leaderChange();
        assertThat(countDown(cluster.advance(5_999))).isZero();
        assertThat(countDown(cluster.advance(1))).isOne();
    }

    @ParameterizedTest(name = "last worker back after {0} ms: down after {1} ms")
    @CsvSource({"3000, 6000", "8000, 9000"})
    @Tag("long")
    @Tag("nodes")
    void aDeadManagerHostWaitsOnlyAWindowAfterAllWorkersAreBack(long lastBackMillis, long downAfterMillis) {
        Scenario cluster = Scenario.nodes(155).commit(managerRole("n1")).advance(60_000);
        nodes(1, 155).forEach(cluster::sessionLost);
        nodes(2, 154).forEach(cluster::nodeUp);
        cluster.advance(lastBackMillis).nodeUp("n155");

        assertThat(countDown(cluster.advance(downAfterMillis - lastBackMillis - 1))).isZero();
        assertThat(stateOf(cluster.advance(1))).isEqualTo(NodeState.NODE_STATE_DOWN);
        assertThat(countDown(cluster)).isOne();
    }

    @Test
    @Tag("long")
    @Tag("nodes")
    void agentsThatReconnectSlowlyAfterAFailoverKeepTheirTasks() {
        Scenario web = Scenario.nodes(90).create("v1", 90).settle().advance(60_000).leaderChange();
        nodes(1, 90).forEach(web::sessionLost);
        for (int first = 1; first < 90; first += 30) {
            assertThat(countDown(web.advance(4_000))).isZero();
            nodes(first, first + 29).forEach(web::nodeUp);
        }
        assertThat(web.advance(60_000).state().tasks()).hasSize(90);
        assertThat(web.countRunning("v1")).isEqualTo(90);
    }

    @Test
    @Tag("long")
    @Tag("nodes")
    void anEndlessReconnectStormCannotHideDeadHosts() {
        Scenario cluster = Scenario.nodes(155).advance(60_000);
        nodes(1, 10).forEach(cluster::sessionLost);
        for (int elapsed = 0; elapsed < 95_000; elapsed += 5_000) {
            assertThat(countDown(cluster)).isZero();
            nodes(11, 40).forEach(cluster::nodeUp);
            cluster.advance(5_000);
        }
        assertThat(countDown(cluster)).isEqualTo(10);
    }

    @Test
    void aShorterGracePeriodAppliesToSessionsAlreadyLost() {
        Scenario cluster = Scenario.nodes(1).sessionLost("n1").advance(2_000);
        cluster.updateCluster(settings -> settings.setNodeGrace(Durations.fromSeconds(1)));
        assertThat(stateOf(cluster)).isEqualTo(NodeState.NODE_STATE_DOWN);
    }

    /** The session's manager is no longer a manager, so the agent has to find another one. */
    @Test
    void afterARestoreAgentsOfFormerManagersGetAnExtendedDeadline() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle();
        long start = web.state().clockMillis();
        web.updateCluster(settings -> settings.setAgentsAwaitedUntilClockMillis(start + 60_000)).sessionLost("n1");
        web.advance(start + 59_999 - web.state().clockMillis());
        assertThat(stateOf(web)).isEqualTo(NodeState.NODE_STATE_READY);
        assertThat(web.slot(1)).isEqualTo("v1 running/running");
        web.advance(1);
        assertThat(stateOf(web)).isEqualTo(NodeState.NODE_STATE_DOWN);
    }

    @Test
    void afterARestoreAnAgentOfACurrentManagerGetsTheNormalGracePeriod() {
        Scenario cluster = withManager(Scenario.nodes(1));
        long start = cluster.state().clockMillis();
        cluster.updateCluster(settings -> settings.setAgentsAwaitedUntilClockMillis(start + 60_000)).nodeDown("n1");
        assertThat(stateOf(cluster)).isEqualTo(NodeState.NODE_STATE_DOWN);
    }

    /** Adds the manager that holds all sessions. */
    private static Scenario withManager(Scenario cluster) {
        return cluster.commit(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId("m1").setName("m1").setAvailability(Node.Availability.ACTIVE)),
                managerRole("m1"));
    }

    private static Mutation.Builder managerRole(String node) {
        return Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder().setNodeId(node)
                .setRole(ManagerRole.newBuilder().setRaftPeerId(node + "-1")));
    }
}
