package dev.mure.manager.planning.scheduler;

import static dev.mure.manager.planning.scheduler.PlacementScenario.GIB;
import static dev.mure.manager.planning.scheduler.PlacementScenario.constraint;
import static dev.mure.manager.planning.scheduler.PlacementScenario.cpus;
import static dev.mure.manager.planning.scheduler.PlacementScenario.memory;
import static dev.mure.manager.planning.scheduler.PlacementScenario.nodes;
import static dev.mure.manager.planning.scheduler.PlacementScenario.port;
import static dev.mure.v1.TaskState.TASK_STATE_FAILED;
import static dev.mure.v1.TaskState.TASK_STATE_READY;
import static dev.mure.v1.TaskState.TASK_STATE_REJECTED;
import static dev.mure.v1.TaskState.TASK_STATE_RUNNING;
import static dev.mure.v1.TaskState.TASK_STATE_SHUTDOWN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.FailureKind;
import dev.mure.v1.Node.Availability;
import dev.mure.v1.PortConfig.Protocol;
import dev.mure.v1.UpdateConfig.Order;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/**
 * Tests the scheduler's node filters and ranking, the takeover of resources by a replacement task, and the retry of
 * pending tasks.
 */
class PlacementTest {

    @Nested
    class Reservations {

        @Test
        void fillsANodeUpToItsCapacity() {
            PlacementScenario web = nodes("n1").service("web", cpus(1.5)).tasks("web", 3);
            assertThat(web.placement("web")).isEqualTo("n1 n1 -");
            assertThat(web.pendingReason("web.3"))
                    .isEqualTo("no suitable node (insufficient resources on 1 node): needs 1.5 CPUs");
        }

        @Test
        void memoryCountsLikeCpus() {
            assertThat(nodes("n1", "n2").service("web", memory(5)).tasks("web", 3).placement("web"))
                    .isEqualTo("n1 n2 -");
        }

        @Test
        void anExactFitIsScheduled() {
            assertThat(nodes("n1").service("web", cpus(2), memory(4)).tasks("web", 3).placement("web"))
                    .isEqualTo("n1 n1 -");
        }

        @Test
        void aTaskWithoutReservationsFitsAnywhere() {
            PlacementScenario web = nodes("n1").service("web", cpus(4)).task("web", 1).service("free").task("free", 1);
            assertThat(web.nodeOf("free.1")).isEqualTo("n1");
        }

        @Test
        void reservationsOfAllServicesAddUp() {
            PlacementScenario web = nodes("n1", "n2").service("db", cpus(3)).task("db", 1);
            assertThat(web.service("web", cpus(2)).tasks("web", 2).placement("web")).isEqualTo("n2 n2");
        }

        @Test
        void aStoppingTaskHoldsItsReservationUntilItTerminates() {
            PlacementScenario web = nodes("n1").service("web", cpus(3)).task("web", 1).stop("web.1").task("web", 2);
            assertThat(web.nodeOf("web.2")).isEqualTo("-");
            web.observe("web.1", TASK_STATE_SHUTDOWN);
            assertThat(web.nodeOf("web.2")).isEqualTo("n1");
        }
    }

    @Nested
    class HostPorts {

        @Test
        void aHostPortIsExclusiveAcrossServices() {
            PlacementScenario web = nodes("n1", "n2").service("web", port(8080)).tasks("web", 1);
            assertThat(web.service("other", port(8080)).tasks("other", 2).placement("other")).isEqualTo("n2 -");
            assertThat(web.pendingReason("other.2"))
                    .isEqualTo("no suitable node (host-mode port already in use on 2 nodes):"
                            + " port 8080 is held by other.1; port 8080 is held by web.1");
        }

        @Test
        void portsArePerProtocol() {
            PlacementScenario dns = nodes("n1").service("tcp", port(53)).task("tcp", 1);
            assertThat(dns.service("udp", port(53, Protocol.UDP)).task("udp", 1).nodeOf("udp.1")).isEqualTo("n1");
            assertThat(dns.service("either", port(53, Protocol.PROTOCOL_UNSPECIFIED)).task("either", 1)
                    .nodeOf("either.1"))
                    .isEqualTo("-");
        }

        @Test
        void dynamicPortsNeverConflict() {
            assertThat(nodes("n1").service("web", port(0)).tasks("web", 3).placement("web")).isEqualTo("n1 n1 n1");
        }

        @Test
        void aStoppingTaskHoldsItsPortsUntilItTerminates() {
            PlacementScenario web = nodes("n1").service("web", port(80)).task("web", 1).stop("web.1").task("web", 2);
            assertThat(web.nodeOf("web.2")).isEqualTo("-");
            assertThat(web.observe("web.1", TASK_STATE_FAILED).nodeOf("web.2")).isEqualTo("n1");
        }
    }

    @Nested
    class Eligibility {

        @Test
        void schedulesOnlyOnNodesThatMeetTheConstraints() {
            PlacementScenario web = nodes("n1", "n2").node("n3", description -> description.setArchitecture("aarch64"));
            assertThat(web.service("web", constraint("node.platform.arch==arm64")).tasks("web", 2).placement("web"))
                    .isEqualTo("n3 n3");
            assertThat(web.service("db", constraint("node.labels.disk==ssd")).task("db", 1).pendingReason("db.1"))
                    .isEqualTo("no suitable node (scheduling constraints not satisfied on 3 nodes):"
                            + " not met: node.labels.disk==ssd");
        }

        @Test
        void reportsTheFirstFailedFilterOfEachNodeByFrequency() {
            PlacementScenario web = nodes("n1", "n2", "n3", "n4").service("db", cpus(3))
                    .tasks("db", 2)
                    .availability("n3", Availability.PAUSE)
                    .service("web", cpus(2), constraint("node.id!=n4"), port(80))
                    .task("web", 1);
            assertThat(web.pendingReason("web.1")).isEqualTo("no suitable node (insufficient resources on 2 nodes;"
                    + " 1 node not available for new tasks; scheduling constraints not satisfied on 1 node): needs 2 CPUs; not met: node.id!=n4; n3 is paused");
        }

        @Test
        void aPinnedTaskIsScheduledOnlyOnItsNode() {
            PlacementScenario web = nodes("n1", "n2", "n3").service("agent", port(9100));
            assertThat(web.taskOn("agent", 1, "n2").nodeOf("agent.1")).isEqualTo("n2");
            assertThat(web.taskOn("agent", 2, "n2").pendingReason("agent.2"))
                    .isEqualTo("no suitable node (host-mode port already in use on 1 node):"
                            + " port 9100 is held by agent.1");
            assertThat(web.availability("n3", Availability.PAUSE).taskOn("agent", 3, "n3").pendingReason("agent.3"))
                    .isEqualTo("no suitable node (1 node not available for new tasks): n3 is paused");
            assertThat(web.availability("n3", Availability.DRAIN).nodeOf("agent.3")).isEqualTo("-");
            assertThat(web.availability("n3", Availability.ACTIVE).nodeOf("agent.3")).isEqualTo("n3");
            assertThat(web.taskOn("agent", 4, "gone").pendingReason("agent.4")).isEqualTo("no suitable node");
        }
    }

    @Nested
    class Ranking {

        @Test
        void aNodeWithInfrastructureFailuresOfTheSlotRanksLast() {
            PlacementScenario web = nodes("n1", "n2").service("web").task("web", 1);
            assertThat(web.nodeOf("web.1")).isEqualTo("n1");
            web.observe("web.1", TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE).stop("web.1");
            assertThat(web.successor("web", 1).nodeOf("web.1.2")).isEqualTo("n2");
            web.observe("web.1.2", TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE).stop("web.1.2");
            assertThat(web.successor("web", 1).nodeOf("web.1.3")).isEqualTo("n2");
            web.observe("web.1.3", TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE).stop("web.1.3");
            assertThat(web.successor("web", 1).nodeOf("web.1.4")).isEqualTo("n1");
        }

        @Test
        void infrastructureFailuresOutweighSpreading() {
            PlacementScenario web = nodes("n1", "n2").service("web").task("web", 2).stop("web.2");
            web.observe("web.2", TASK_STATE_FAILED).task("web", 3).task("web", 1);
            assertThat(web.placement("web")).isEqualTo("n2 n1 n1");
            web.observe("web.1", TASK_STATE_FAILED, FailureKind.FAILURE_KIND_INFRASTRUCTURE).stop("web.1");
            assertThat(web.successor("web", 1).nodeOf("web.1.2")).isEqualTo("n1");
        }

        @Test
        void ignoresApplicationFailuresAndFailuresOfOtherRevisions() {
            PlacementScenario web = nodes("n1", "n2").service("web").task("web", 1);
            web.observe("web.1", TASK_STATE_FAILED, FailureKind.FAILURE_KIND_APPLICATION).stop("web.1");
            assertThat(web.successor("web", 1).nodeOf("web.1.2")).isEqualTo("n1");
            web.observe("web.1.2", TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_INFRASTRUCTURE).stop("web.1.2");
            assertThat(web.service("web", cpus(1)).successor("web", 1).nodeOf("web.1.3")).isEqualTo("n1");
        }

        @Test
        void aReplacementPrefersItsPredecessorsNodeUnlessDrained() {
            PlacementScenario web = nodes("n1", "n2", "n3").service("web").tasks("web", 3);
            assertThat(web.successor("web", 2).nodeOf("web.2.2")).isEqualTo("n2");
            assertThat(web.availability("n3", Availability.DRAIN).successor("web", 3).nodeOf("web.3.2"))
                    .isEqualTo("n1");
        }

        @Test
        void constraintsOverrideThePredecessorsNode() {
            PlacementScenario web = nodes("n1", "n2").service("web").task("web", 1);
            assertThat(web.service("web", constraint("node.id!=n1")).successor("web", 1).nodeOf("web.1.2"))
                    .isEqualTo("n2");
        }
    }

    @Nested
    class Takeover {

        @Test
        void aReplacementTakesOverPortsAndReservationsOnItsPredecessorsNode() {
            PlacementScenario web = nodes("n1").service("web", cpus(3), port(80)).task("web", 1).successor("web", 1);
            assertThat(web.placement("web")).isEqualTo("n1 n1");
        }

        @Test
        void aReplacementNeedsCapacityForItsAdditionalReservation() {
            PlacementScenario web =
                    nodes("n1").service("web", cpus(2)).task("web", 1).service("db", cpus(1)).task("db", 1);
            assertThat(web.service("web", cpus(4)).successor("web", 1).nodeOf("web.1.2")).isEqualTo("-");
            assertThat(web.service("web", cpus(3)).successor("db", 1).stop("web.1.2").nodeOf("db.1.2"))
                    .isEqualTo("n1");
        }

        @Test
        void predecessorAndSuccessorCountOnce() {
            PlacementScenario web = nodes("n1").service("web", cpus(2), port(80)).task("web", 1).successor("web", 1);
            assertThat(web.service("db", cpus(2)).task("db", 1).nodeOf("db.1")).isEqualTo("n1");
            assertThat(web.service("full", cpus(1)).task("full", 1).nodeOf("full.1")).isEqualTo("-");
            assertThat(web.service("other", port(80)).task("other", 1).nodeOf("other.1")).isEqualTo("-");
        }

        @Test
        void replacesAllTasksOfFullNodesConcurrently() {
            PlacementScenario web = nodes("n1", "n2").service("web", cpus(2)).tasks("web", 4);
            assertThat(web.successors("web", 1, 2, 3, 4).placement("web")).isEqualTo("n1 n1 n2 n2 n1 n1 n2 n2");
        }

        @Test
        void reservesTheCapacityOfALargerSuccessor() {
            PlacementScenario web = nodes("n1").service("web", cpus(1)).task("web", 1);
            web.service("web", cpus(3)).successor("web", 1);
            assertThat(web.nodeOf("web.1.2")).isEqualTo("n1");
            assertThat(web.service("db", cpus(2)).task("db", 1).nodeOf("db.1")).isEqualTo("-");
            assertThat(web.service("small", cpus(1)).task("small", 1).nodeOf("small.1")).isEqualTo("n1");
        }

        @Test
        void aSuccessorThatIsNotHeldBackTakesOverNothing() {
            PlacementScenario web = nodes("n1").service("web", port(80)).task("web", 1).task("web", 1);
            assertThat(web.placement("web")).isEqualTo("n1 -");
        }

        @Test
        void aStartFirstSuccessorTakesOverNothing() {
            PlacementScenario web = nodes("n1", "n2").service("web", port(80)).task("web", 1);
            web.rollout("web", Order.STOP_FIRST, Order.START_FIRST).successor("web", 1);
            assertThat(web.placement("web")).isEqualTo("n1 n2");
            assertThat(web.service("other", port(80)).task("other", 1).nodeOf("other.1")).isEqualTo("-");
        }

        @Test
        void startFirstCountsBothTasksOnTheSameNode() {
            PlacementScenario web = nodes("n1").service("web", cpus(2)).task("web", 1);
            web.rollout("web", Order.AUTO, Order.START_FIRST).successor("web", 1);
            assertThat(web.placement("web")).isEqualTo("n1 n1");
            assertThat(web.service("small", cpus(1)).task("small", 1).nodeOf("small.1")).isEqualTo("-");
        }

        @Test
        void aTaskStoppedBeforeItWasObservedStartingStillCounts() {
            PlacementScenario web =
                    nodes("n1").service("web", cpus(2)).task("web", 1).observe("web.1", TASK_STATE_RUNNING);
            web.rollout("web", Order.START_FIRST, Order.START_FIRST).successor("web", 1);
            web.desire("web.1.2", TASK_STATE_RUNNING).stop("web.1.2").rollout("web", Order.STOP_FIRST,
                    Order.STOP_FIRST);
            assertThat(web.service("db", cpus(1)).task("db", 1).nodeOf("db.1")).isEqualTo("-");
            assertThat(web.observe("web.1.2", TASK_STATE_SHUTDOWN).nodeOf("db.1")).isEqualTo("n1");
        }

        @Test
        void aTaskThatStartsImmediatelyTakesOverNothingFromAStoppingTask() {
            PlacementScenario web = nodes("n1").service("web", port(80)).task("web", 1).stop("web.1").task("web", 1);
            assertThat(web.placement("web")).isEqualTo("n1 -");
            assertThat(web.observe("web.1", TASK_STATE_SHUTDOWN).nodeOf("web.1.2")).isEqualTo("n1");
        }

        @Test
        void takesOverNothingFromASuccessorThatWasOnlyPrepared() {
            PlacementScenario web =
                    nodes("n1").service("web", cpus(3)).task("web", 1).observe("web.1", TASK_STATE_RUNNING);
            web.successor("web", 1).stop("web.1.2");
            assertThat(web.service("web", cpus(5)).successor("web", 1).nodeOf("web.1.3")).isEqualTo("-");
        }

        @Test
        void aStartAfterTaskCountsAsRunningOnceItsPredecessorTerminates() {
            PlacementScenario web =
                    nodes("n1").service("web", cpus(2)).task("web", 1).observe("web.1", TASK_STATE_RUNNING);
            web.successor("web", 1).stop("web.1").startAfter("web.1.2", "web.1").observe("web.1", TASK_STATE_SHUTDOWN);
            assertThat(web.task("web", 1).nodeOf("web.1.3")).isEqualTo("n1");
            assertThat(web.service("db", cpus(1)).task("db", 1).nodeOf("db.1")).isEqualTo("-");
        }

        @Test
        void usesThePolicyOrderUntilTheSlotOrderIsChosen() {
            PlacementScenario web = nodes("n1").service("web", port(80)).task("web", 1);
            web.rollout("web", Order.AUTO, Order.ORDER_UNSPECIFIED).successor("web", 1);
            assertThat(web.nodeOf("web.1.2")).isEqualTo("-");
            assertThat(web.rollout("web", Order.AUTO, Order.STOP_FIRST).nodeOf("web.1.2")).isEqualTo("n1");
        }
    }

    @Nested
    class PendingTasks {

        @Test
        void areRetriedWhenAnotherTaskTerminates() {
            PlacementScenario web =
                    nodes("n1").service("db", cpus(4)).task("db", 1).service("web", cpus(1)).task("web", 1);
            assertThat(web.nodeOf("web.1")).isEqualTo("-");
            assertThat(web.observe("db.1", TASK_STATE_FAILED).nodeOf("web.1")).isEqualTo("n1");
        }

        @Test
        void areRetriedWhenAnotherTaskIsRemoved() {
            PlacementScenario web =
                    nodes("n1").service("db", cpus(4)).task("db", 1).service("web", cpus(1)).task("web", 1);
            assertThat(web.removeTask("db.1").nodeOf("web.1")).isEqualTo("n1");
        }

        @Test
        void areRetriedWhenANodeGetsTheLabel() {
            PlacementScenario web = nodes("n1").service("web", constraint("node.labels.zone==a")).task("web", 1);
            assertThat(web.nodeOf("web.1")).isEqualTo("-");
            assertThat(web.label("n1", "zone", "b").nodeOf("web.1")).isEqualTo("-");
            assertThat(web.label("n1", "zone", "a").nodeOf("web.1")).isEqualTo("n1");
        }

        @Test
        void areRetriedWhenANodeGrowsOrJoins() {
            PlacementScenario web = nodes("n1").service("web", memory(16)).tasks("web", 2);
            assertThat(web.describe("n1", description -> description.setMemoryBytes(16 * GIB)).placement("web"))
                    .isEqualTo("n1 -");
            assertThat(web.node("n2", description -> description.setMemoryBytes(32 * GIB)).placement("web"))
                    .isEqualTo("n1 n2");
        }

        @Test
        void areRetriedWhenAnotherSlotSwitchesToStopFirst() {
            PlacementScenario web = nodes("n1").service("db", cpus(2)).task("db", 1);
            web.rollout("db", Order.AUTO, Order.ORDER_UNSPECIFIED).successor("db", 1);
            assertThat(web.service("web", cpus(1)).task("web", 1).nodeOf("web.1")).isEqualTo("-");
            assertThat(web.rollout("db", Order.AUTO, Order.STOP_FIRST).nodeOf("web.1")).isEqualTo("n1");
        }

        @Test
        void anOversizedTaskDoesNotBlockSmallerOnes() {
            PlacementScenario web = nodes("n1").service("large", cpus(5)).task("large", 1).service("web", cpus(1));
            assertThat(web.task("web", 1).nodeOf("web.1")).isEqualTo("n1");
        }

        @Test
        void theOldestTaskThatFitsIsScheduledFirst() {
            PlacementScenario web = nodes("n1").service("db", cpus(4)).task("db", 1).service("web", cpus(3));
            web.task("web", 2).task("web", 1);
            assertThat(web.observe("db.1", TASK_STATE_FAILED).placement("web")).isEqualTo("- n1");
        }

        @Test
        void theReasonIsUpdatedWhenOtherTasksAreScheduled() {
            PlacementScenario web = nodes("n1").service("db", port(80)).task("db", 1);
            web.service("web", cpus(3), port(80)).task("web", 1);
            assertThat(web.pendingReason("web.1"))
                    .isEqualTo("no suitable node (host-mode port already in use on 1 node):"
                            + " port 80 is held by db.1");
            web.service("large", cpus(2)).task("large", 1);
            assertThat(web.pendingReason("web.1"))
                    .isEqualTo("no suitable node (insufficient resources on 1 node): needs 3 CPUs");
        }

        @Test
        void theReasonIsWrittenOnlyWhenItChanges() {
            PlacementScenario web = nodes("n1", "n2").service("db", cpus(1)).tasks("db", 2);
            web.service("web", cpus(5)).tasks("web", 3);
            int before = web.mutationCount();
            web.observe("db.1", TASK_STATE_RUNNING).observe("db.2", TASK_STATE_FAILED).removeTask("db.2");
            assertThat(web.mutationCount()).isEqualTo(before);
        }

        @Test
        void aStoppedTaskIsNoLongerScheduled() {
            PlacementScenario web =
                    nodes("n1").service("db", cpus(4)).task("db", 1).service("web", cpus(1)).task("web", 1);
            assertThat(web.stop("web.1").observe("db.1", TASK_STATE_FAILED).nodeOf("web.1")).isEqualTo("-");
        }
    }

    @Nested
    class StartFirstCapacity {

        @Test
        void isAvailableIfAnyNodeHasIt() {
            assertThat(nodes("n1", "n2").service("web", port(80)).task("web", 1).startFirstBlocker("web.1")).isEmpty();
            assertThat(nodes("n1").service("web", cpus(2)).task("web", 1).startFirstBlocker("web.1")).isEmpty();
        }

        @Test
        void reportsTheMissingResource() {
            assertThat(nodes("n1", "n2", "n3").service("web", port(80)).tasks("web", 3).startFirstBlocker("web.2"))
                    .contains("host-mode port already in use on 3 nodes");
            assertThat(nodes("n1").service("web", cpus(3)).task("web", 1).startFirstBlocker("web.1"))
                    .contains("insufficient resources on 1 node");
        }

        @Test
        void usesTheNewSpec() {
            PlacementScenario web = nodes("n1", "n2").service("web").task("web", 1);
            assertThat(web.service("web", constraint("node.id==n3")).startFirstBlocker("web.1"))
                    .contains("scheduling constraints not satisfied on 2 nodes");
        }

        @Test
        void considersOnlyTheNodeOfAPinnedTask() {
            PlacementScenario web = nodes("n1", "n2").service("agent", port(9100)).taskOn("agent", 1, "n1");
            assertThat(web.startFirstBlocker("agent.1")).contains("host-mode port already in use on 1 node");
        }

        @Test
        void considersOnlyTheNodeOfAnAssignedSuccessor() {
            PlacementScenario sameNode = nodes("n1", "n2").service("web", cpus(3), port(80)).task("web", 1)
                    .availability("n2", Availability.PAUSE)
                    .successor("web", 1)
                    .availability("n2", Availability.ACTIVE);
            assertThat(sameNode.placement("web")).isEqualTo("n1 n1");
            assertThat(sameNode.startFirstBlocker("web.1")).contains("insufficient resources on 1 node");

            PlacementScenario otherNode = nodes("n1", "n2").service("web", cpus(3), port(80)).task("web", 1)
                    .rollout("web", Order.AUTO, Order.ORDER_UNSPECIFIED)
                    .successor("web", 1);
            assertThat(otherNode.placement("web")).isEqualTo("n1 n2");
            assertThat(otherNode.startFirstBlocker("web.1")).isEmpty();
        }

        @Test
        void countsATaskThatIsStillStopping() {
            PlacementScenario web = nodes("n1", "n2").service("web", port(80)).tasks("web", 2).stop("web.2");
            assertThat(web.startFirstBlocker("web.1")).contains("host-mode port already in use on 2 nodes");
            assertThat(web.observe("web.2", TASK_STATE_SHUTDOWN).startFirstBlocker("web.1")).isEmpty();
        }
    }

    @Test
    void aPreparedTaskHoldsItsPort() {
        PlacementScenario web = nodes("n1").service("web", port(80)).task("web", 1).observe("web.1", TASK_STATE_READY);
        assertThat(web.service("other", port(80)).task("other", 1).nodeOf("other.1")).isEqualTo("-");
    }
}
