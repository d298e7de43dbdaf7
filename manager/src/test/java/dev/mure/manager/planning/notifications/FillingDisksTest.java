package dev.mure.manager.planning.notifications;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.client.outcome.ProblemRule;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.v1.Explanation;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Node;
import dev.mure.v1.Urgency;
import org.junit.jupiter.api.Test;

/** Tests what follows from an agent's report that a disk is filling up. */
class FillingDisksTest {
    private static final HostCondition FILLING = disk("/var/lib/docker", false);
    private static final HostCondition NEARLY_FULL = disk("/var/lib/docker", true);
    private static final String PROBLEM = "PROBLEM n1 disk-filling";

    private final Scenario cluster = Scenario.nodes(2);
    private final NotifiedScenario notified = new NotifiedScenario(cluster);

    private static HostCondition disk(String directory, boolean nearlyFull) {
        return HostCondition.newBuilder().setFillingDisk(HostCondition.FillingDisk.newBuilder()
                .addDirectories(directory).setEngine(true).setNearlyFull(nearlyFull)).build();
    }

    private Explanations explanations() {
        return new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY);
    }

    @Test
    void theWarningIsSentOnceAndPassesTheCheckOfEveryClient() {
        cluster.reportConditions("n1", FILLING);

        assertThat(notified.run(3 * 3_600)).containsExactly(PROBLEM);
        assertThat(notified.last().getCommand()).isEqualTo("docker image prune --all");
        assertThat(explanations().all()).noneMatch(ProblemRule::isProblem).map(Explanation::getUrgency)
                .containsExactly(Urgency.URGENCY_NOTE);

        cluster.reportConditions("n1");
        assertThat(notified.run(120)).containsExactly("RESOLVED n1 disk-filling");
    }

    @Test
    void aNearlyFullDiskIsAProblemAndIsSentOnceMore() {
        cluster.reportConditions("n1", FILLING);
        assertThat(notified.run(120)).containsExactly(PROBLEM);

        cluster.reportConditions("n1", NEARLY_FULL);
        assertThat(notified.run(120)).containsExactly(PROBLEM);
        assertThat(notified.last().getSummary()).isEqualTo("the disk of /var/lib/docker is nearly full");
        assertThat(explanations().all()).singleElement().matches(ProblemRule::isProblem);

        cluster.reportConditions("n1", FILLING);
        assertThat(notified.run(600)).isEmpty();
        cluster.reportConditions("n1", NEARLY_FULL);
        assertThat(notified.run(600)).isEmpty();
    }

    @Test
    void anAbsentAgentAndANewLeaderDoNotRepeatTheWarning() {
        cluster.reportConditions("n1", FILLING);
        assertThat(notified.run(120)).containsExactly(PROBLEM);

        cluster.nodeDown("n1");
        assertThat(notified.run(600)).containsExactly("PROBLEM n1 node-down");
        cluster.reportConditions("n1", FILLING);
        notified.changeLeader();
        assertThat(notified.run(600)).containsExactly("RESOLVED n1 node-down");
    }

    @Test
    void anotherDiskGetsItsOwnWarning() {
        cluster.reportConditions("n1", FILLING);
        assertThat(notified.run(120)).containsExactly(PROBLEM);

        cluster.reportConditions("n1", disk("/var/lib/containerd", false), FILLING);

        assertThat(notified.run(120)).containsExactly(PROBLEM);
        assertThat(notified.last().getSummary()).contains("/var/lib/containerd");
    }

    @Test
    void placementDoesNotChange() {
        cluster.create("v1", 2).settleFor(10_000).reportConditions("n1", NEARLY_FULL);

        assertThat(cluster.scale(4).settleFor(600_000).placement()).isEqualTo("1@n1 2@n2 3@n1 4@n2");
    }

    @Test
    void theWarningDoesNotHideThatTheNodeIsDrained() {
        cluster.reportConditions("n1", FILLING).availability("n1", Node.Availability.DRAIN);

        assertThat(explanations().of(cluster.state().node("n1").orElseThrow())).map(Explanation::getSummary)
                .containsExactlyInAnyOrder("the disk of /var/lib/docker is filling up", "drained");
    }
}
