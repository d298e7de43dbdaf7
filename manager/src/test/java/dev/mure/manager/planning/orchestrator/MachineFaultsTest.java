package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.task.Handovers;
import dev.mure.v1.Explanation;
import dev.mure.v1.Handover;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Task;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests machines that shut down or lose a disk, and the replicas that are piled up afterwards. */
class MachineFaultsTest {

    private static final HostCondition HUNG_DISK = HostCondition.newBuilder()
            .setDiskFault(HostCondition.DiskFault.newBuilder().setDirectory("/var/lib/docker").setDevice("/dev/sdb"))
            .build();

    /** Adds an empty node n2 to a scenario whose tasks are all on n1. */
    private static Scenario withSpareNode(Scenario web) {
        return web.settleFor(10_000).availability("n2", Node.Availability.ACTIVE).nodeUp("n2");
    }

    private static Handover handover(Scenario web) {
        return Handovers.of(web.state(), web.state().node("n1").orElseThrow());
    }

    private static List<Explanation> explain(Scenario web) {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all();
    }

    @Test
    void twoReplicasLeaveOneAtATimeAndTheNodeTakesTasksWhenItIsBack() {
        Scenario web = withSpareNode(Scenario.nodes(1).create("v1", 2)).reportShutdown("n1", true);
        assertThat(handover(web).getRemainingTasks()).isEqualTo(2);
        do {
            assertThat(web.countRunning("v1")).isPositive();
        } while (web.stepAgents());
        assertThat(web.placement()).isEqualTo("1@n2 2@n2");
        assertThat(handover(web)).isEqualTo(Handover.newBuilder().setPossible(true).setStarted(true).build());
        assertThat(explain(web)).isEmpty();

        web.nodeDown("n1").reportShutdown("n1", false).scale(3).settle();
        assertThat(web.placement()).isEqualTo("1@n2 2@n2 3@n1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"job", "global", "volume", "bind"})
    void tasksThatCannotMoveStayAndAreNotAwaited(String kind) {
        Scenario web = Scenario.nodes(1);
        switch (kind) {
            case "job" -> web.createJob("v1", 1, 1, RestartPolicy.Condition.ON_FAILURE);
            case "global" -> web.createGlobal("v1");
            default -> web.create("v1", 1).update(task -> task.setContainer(task.getContainer().toBuilder()
                    .addMounts(Mount.newBuilder().setType(kind.equals("bind") ? Mount.Type.BIND : Mount.Type.VOLUME)
                            .setSource(kind.equals("bind") ? "/data" : "data").setTarget("/data"))));
        }
        Task task = withSpareNode(web).newest(1);

        web.reportShutdown("n1", true).settleFor(10_000);

        assertThat(web.newest(1)).isEqualTo(task);
        assertThat(handover(web).getRemainingTasks()).isZero();
    }

    @Test
    void nothingIsAwaitedThatNoOtherNodeCanTake() {
        Scenario web = Scenario.nodes(1).create("v1", 2).settleFor(10_000);
        assertThat(handover(web).getPossible()).isFalse();

        withSpareNode(web).availability("n2", Node.Availability.PAUSE).reportShutdown("n1", true).settle();
        assertThat(handover(web).getRemainingTasks()).isZero();
        assertThat(web.countRunning("v1")).isEqualTo(2);
        assertThat(handover(web.reportShutdown("n2", true)).getPossible()).isFalse();

        web.reportShutdown("n1", false).reportShutdown("n2", false).settle();
        assertThat(web.state().node("n2").orElseThrow().getAvailability()).isEqualTo(Node.Availability.PAUSE);
        assertThat(web.tasks(1)).hasSize(1);
    }

    @Test
    void aNodeWithADeadDiskKeepsItsTasksAndGetsNewOnesOnlyIfNoOtherFits() {
        Scenario web = Scenario.nodes(2).create("v1", 2).settleFor(10_000).reportConditions("n1", HUNG_DISK);

        assertThat(web.scale(4).settle().placement()).isEqualTo("1@n1 2@n2 3@n2 4@n2");
        assertThat(explain(web)).singleElement().extracting(Explanation::getSummary)
                .isEqualTo("the disk /dev/sdb of /var/lib/docker hangs");
        assertThat(web.availability("n2", Node.Availability.PAUSE).scale(5).settle().placement()).endsWith("5@n1");
        assertThat(explain(web.nodeDown("n1")).getFirst().getCommand()).startsWith("dmesg");
    }

    @Test
    void aDeadDiskBlamesNoRelease() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settleFor(10_000).update("v2");
        for (int attempt = 0; attempt < 6; attempt++) {
            web.failOnDisk(1).advance(10_000);
        }

        assertThat(web.settleFor(30_000).rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void aJobWithoutRestartsGetsItsOneRunElsewhere() {
        Scenario job = Scenario.nodes(2).createJob("v1", 1, 1, RestartPolicy.Condition.NONE);

        job.reportConditions("n1", HUNG_DISK).failOnDisk(1).settleFor(10_000);

        assertThat(job.placement()).isEqualTo("1@n2");
    }

    @Test
    void piledReplicasAreReportedOnceAnotherNodeIsSettledAndTheAdviceSpreadsThem() {
        Scenario web = withSpareNode(Scenario.nodes(1).create("v1", 3));
        assertThat(explain(web.advance(290_000))).isEmpty();
        assertThat(explain(web.nodeDown("n2").nodeUp("n2").advance(290_000))).isEmpty();

        assertThat(explain(web.advance(10_000))).singleElement()
                .extracting(Explanation::getSummary, Explanation::getCommand)
                .containsExactly("all 3 replicas run on n1, although n2 could run one",
                        "mure service update --force web");
        assertThat(explain(web.availability("n2", Node.Availability.PAUSE))).isEmpty();

        web.availability("n2", Node.Availability.ACTIVE).update(task -> task.setForceUpdate(1));
        assertThat(explain(web)).isEmpty();
        assertThat(explain(web.settleFor(600_000))).isEmpty();
        assertThat(web.placement()).contains("@n1", "@n2");
    }
}
