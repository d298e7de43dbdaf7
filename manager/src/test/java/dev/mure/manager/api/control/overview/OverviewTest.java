package dev.mure.manager.api.control.overview;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.v1.Action;
import dev.mure.v1.Cell;
import dev.mure.v1.Cells;
import dev.mure.v1.ClusterSummary;
import dev.mure.v1.Group;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeSummary;
import dev.mure.v1.OpenSession;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.Share;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.WatchClusterResponse;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Tests the cluster overview on states produced by the planners. A service is formatted as
 * {@code GROUP running/desired cells}.
 */
class OverviewTest {

    private static Overview refresh(Overview previous, Scenario cluster) {
        return previous.advanceTo(cluster.state(), cluster.now(),
                new Overview.ManagerView("m1", "m1", ManagerObservations.HEALTHY));
    }

    private static Overview overview(Scenario cluster) {
        return refresh(Overview.NONE, cluster);
    }

    private static ServiceSummary web(Scenario cluster) {
        return overview(cluster).services().getLast();
    }

    private static String row(Scenario cluster) {
        ServiceSummary web = web(cluster);
        return web.getGroup().name().substring("GROUP_".length()) + ' ' + web.getRunning() + '/' + web.getDesired()
                + ' ' + formatCells(web.getCells());
    }

    private static String formatCells(Cells cells) {
        return cells.getEachList()
                .stream()
                .map(cell -> cell.name().substring("CELL_".length()).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining(" "));
    }

    private static Scenario running(int replicas) {
        return Scenario.nodes(2).create("v1", replicas).settleFor(10_000);
    }

    private static Scenario withService(Scenario cluster, String name) {
        return cluster.commit(
                Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId(name).setNumber(1)),
                Mutation.newBuilder().setPutService(Service.newBuilder().setId(name).setName(name).setRevision(1)
                        .addAllLabels(StackLabel.withStack(List.of(), "shop"))
                        .setReplicated(ReplicatedMode.newBuilder().setReplicas(1))));
    }

    @Test
    void serviceGoesFromStartingToRunning() {
        Scenario cluster = Scenario.nodes(2).create("v1", 2).publish(8080);
        assertThat(row(cluster)).isEqualTo("ROLLING_OUT 0/2 starting starting");

        assertThat(row(withService(cluster, "db").settle())).isEqualTo("RUNS 2/2 runs runs");
        assertThat(web(cluster).getImage()).isEqualTo("v1");
        assertThat(web(cluster).getPorts(0).getPublishedPort()).isEqualTo(8080);
        assertThat(web(cluster).hasExplanation()).isFalse();
        assertThat(overview(cluster).services()).extracting(ServiceSummary::getStack).containsExactly("shop", "");
    }

    @Test
    void aSlotThatRunsBothRevisionsCountsAsRunningTheNewOne() {
        Scenario cluster = Scenario.nodes(2).create("v1", 1).domain().settleFor(10_000)
                .updatePolicy(policy -> policy.addShares(Share.newBuilder().setPercent(50))).update("v2");
        assertThat(web(cluster).getRollout().getDone()).isZero();
        assertThat(web(cluster).getRollout().getSharePercent()).isZero();

        assertThat(web(cluster.settleFor(10_000)).getRollout().getDone()).isEqualTo(1);
        assertThat(web(cluster).getRollout().getSharePercent()).isEqualTo(50);

        cluster.observe(1, TaskState.TASK_STATE_FAILED).settle();
        assertThat(web(cluster).getRollout().getDone()).isZero();
        assertThat(web(cluster).getRollout().getSharePercent()).isZero();
    }

    @Test
    void failingOrUnschedulableServiceIsBroken() {
        assertThat(row(Scenario.nodes(1).create("crash", 1).settle())).isEqualTo("BROKEN 0/1 failed");
        assertThat(row(Scenario.nodes(0).create("v1", 2))).isEqualTo("BROKEN 0/2 waiting waiting");
        assertThat(row(running(3).update("crash").settle())).isEqualTo("BROKEN 2/3 failed older older");
    }

    @Test
    void failureClearsWhenTheReplacementRuns() {
        Scenario cluster = running(2).observe(1, TaskState.TASK_STATE_FAILED);
        assertThat(row(cluster)).isEqualTo("BROKEN 1/2 failed runs");
        assertThat(row(cluster.settleFor(6_000))).isEqualTo("RUNS 2/2 runs runs");
    }

    @Test
    void newTaskIsStartingUntilHealthyAndIsNotCountedTwice() {
        Scenario cluster = running(2)
                .updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST)
                        .setMinHealthy(Durations.fromSeconds(10)))
                .update("v2")
                .settleFor(1_000);
        assertThat(row(cluster)).isEqualTo("ROLLING_OUT 2/2 starting older");
        assertThat(web(cluster).getExtra()).isEqualTo(1);
        assertThat(web(cluster).getRollout().getWaits(0).getWords()).matches("web.1 runs on n., min-healthy");
        assertThat(web(cluster).getOfferedList())
                .containsExactly(Action.Kind.PAUSE, Action.Kind.ABORT, Action.Kind.ROLL_BACK);

        assertThat(row(cluster.settleFor(10_000))).isEqualTo("ROLLING_OUT 2/2 runs starting");
    }

    @Test
    void canaryWaitsForTheOperator() {
        Scenario cluster =
                running(3).updatePolicy(policy -> policy.setCanary(Share.newBuilder().setCount(1))).update("v2")
                        .settleFor(10_000);
        assertThat(row(cluster)).isEqualTo("WAITS 3/3 runs older older");
        assertThat(web(cluster).getExplanation().getAction().getKind()).isEqualTo(Action.Kind.PROMOTE);
        assertThat(web(cluster).getOfferedList()).containsExactly(Action.Kind.RESUME, Action.Kind.STEP,
                Action.Kind.PROMOTE, Action.Kind.ABORT, Action.Kind.ROLL_BACK);
    }

    @Test
    void downNodeIsBrokenButItsGlobalServiceIsNot() {
        Scenario cluster = Scenario.nodes(2).createGlobal("v1").settle().nodeDown("n2");
        assertThat(row(cluster)).isEqualTo("RUNS 1/2 runs lost");
        assertThat(overview(cluster).nodes()).extracting(node -> node.getGroup() + " " + formatCells(node.getCells()))
                .containsExactly("GROUP_RUNS runs", "GROUP_BROKEN lost");
        assertThat(overview(cluster).cluster()).extracting(ClusterSummary::getBroken, ClusterSummary::getNodes,
                ClusterSummary::getNodesInUse, ClusterSummary::getNodesWithTasks, ClusterSummary::getRunningTasks)
                .containsExactly(1, 2, 1, 1, 1);

        assertThat(row(cluster.nodeDown("n1"))).isEqualTo("BROKEN 0/2 lost lost");
    }

    @Test
    void blockedDrainWaitsForTheOperator() {
        Scenario cluster = Scenario.nodes(1).create("v1", 1).settle().availability("n1", Node.Availability.DRAIN);
        NodeSummary node = overview(cluster).nodes().getFirst();
        assertThat(node.getGroup()).isEqualTo(Group.GROUP_WAITS);
        assertThat(node.getExplanation().getAction().getKind()).isEqualTo(Action.Kind.ACTIVATE_NODE);
        assertThat(row(cluster)).isEqualTo("WAITS 1/1 runs");
    }

    @Test
    void completedJobNeedsNoAttention() {
        Scenario cluster = Scenario.nodes(1).createJob("v1", 1, 1, RestartPolicy.Condition.ON_FAILURE).settle()
                .observe(1, TaskState.TASK_STATE_COMPLETE);
        assertThat(row(cluster)).isEqualTo("RUNS 0/1 completed");
        assertThat(overview(cluster).nodes().getFirst().getCells()).as("it is no longer on its node")
                .isEqualTo(Cells.getDefaultInstance());
        assertThat(overview(cluster).cluster().getDesiredTasks()).isZero();
    }

    @Test
    void summarizesManyCellsAsCountsAndReportsReservations() {
        Scenario cluster = Scenario.nodes(2);
        for (Node node : cluster.state().nodes()) {
            cluster.commit(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(node.getId())
                    .setSessionId("sized-" + node.getId()).setManagerId("m1")
                    .setDescription(node.getDescription().toBuilder().setMemoryBytes(1 << 30))));
        }
        cluster.create("v1", 0).update(spec -> {
            spec.getResourcesBuilder().getReservationsBuilder().setMemoryBytes(1 << 20);
            return spec;
        }).scale(26).settle();
        assertThat(web(cluster).getCells()).isEqualTo(Cells.newBuilder().setRuns(26).build());
        assertThat(overview(cluster).nodes()).allSatisfy(node -> {
            assertThat(node.getCells().getEachList()).hasSize(13).containsOnly(Cell.CELL_RUNS);
            assertThat(node.getReserved().getMemoryBytes()).isEqualTo(13 << 20);
        });
        assertThat(overview(cluster).cluster().getReserved().getMemoryBytes()).isEqualTo(26 << 20);
    }

    @Test
    void incrementalOverviewEqualsAFreshOne() {
        Scenario cluster = withService(Scenario.nodes(3).create("v1", 4), "db");
        Overview previous = overview(cluster);
        for (UnaryOperator<Scenario> step : List.<UnaryOperator<Scenario>>of(Scenario::settle,
                next -> next.advance(6_000), next -> next.update("v2"), next -> next.runAgentSteps(3),
                next -> next.nodeDown("n1"), Scenario::settle, next -> next.update("hang").settle(),
                next -> next.advance(20_000), next -> next.availability("n2", Node.Availability.DRAIN),
                Scenario::settle,
                next -> next.scale(1), next -> next.nodeUp("n1"), Scenario::remove, next -> next.advance(60_000),
                Scenario::settle)) {
            previous = refresh(previous, step.apply(cluster));
            Overview fresh = overview(cluster);
            assertThat(previous.services()).isEqualTo(fresh.services());
            assertThat(previous.nodes()).isEqualTo(fresh.nodes());
            assertThat(previous.cluster()).isEqualTo(fresh.cluster());
        }
        assertThat(previous.services()).extracting(ServiceSummary::getName).containsExactly("db");
    }

    @Test
    void recomputesAndSendsOnlyChanges() {
        Scenario cluster = withService(running(1), "db").settle();
        Overview previous = overview(cluster);
        Overview next = refresh(previous, cluster.update("v2"));

        assertThat(next.services().getFirst()).isSameAs(previous.services().getFirst());
        assertThat(OverviewChanges.between(previous, next)).singleElement().satisfies(changes -> {
            assertThat(changes.getWhole()).isFalse();
            assertThat(changes.getServicesList()).extracting(ServiceSummary::getName).containsExactly("web");
            assertThat(changes.getNodesCount()).isEqualTo(1);
        });
        assertThat(OverviewChanges.between(next, refresh(next, cluster)))
                .containsExactly(WatchClusterResponse.getDefaultInstance());
        assertThat(OverviewChanges.between(next, refresh(next, cluster.remove())).getFirst().getRemovedServiceIdsList())
                .containsExactly("web");
    }

    @Test
    void splitsALargeOverviewIntoSeveralMessages() {
        Scenario cluster = Scenario.nodes(1);
        for (char name = 'a'; name < 'f'; name++) {
            withService(cluster, String.valueOf(name).repeat(400_000));
        }
        List<WatchClusterResponse> parts = OverviewChanges.between(Overview.NONE, overview(cluster));
        assertThat(parts).extracting(WatchClusterResponse::getWhole).containsExactly(true, false, false);
        assertThat(parts).extracting(WatchClusterResponse::getMore).containsExactly(true, true, false);
        assertThat(parts).flatExtracting(WatchClusterResponse::getServicesList).hasSize(5);
    }
}
