package dev.mure.manager.planning.forecast;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.forecast.Forecast.Move;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.stream.Collectors;
import org.assertj.core.api.Assertions;
import org.assertj.core.groups.Tuple;
import org.junit.jupiter.api.Test;

/**
 * Tests the forecast of an update. Waves are formatted like {@code 1+2, 3}: slots 1 and 2 concurrently, then slot 3.
 */
class ForecastTest {

    @Test
    void updatesOneSlotAtATime() {
        Scenario cluster = running(3);
        Forecast forecast = forecastUpdate(cluster);
        assertThat(waves(forecast)).isEqualTo("1, 2, 3");
        assertThat(forecast.peakExtraTasks()).isZero();
        assertThat(forecast.blockers()).isEmpty();
        assertThat(forecast.slotsOmitted()).isZero();
    }

    @Test
    void waveSizeFollowsTheParallelism() {
        assertThat(waves(forecastUpdate(running(5).updatePolicy(policy -> policy.setParallelism(count(2))))))
                .isEqualTo("1+2, 3+4, 5");
        assertThat(waves(forecastUpdate(running(5).updatePolicy(policy -> policy.setParallelism(count(0))))))
                .isEqualTo("1+2+3+4+5");
    }

    @Test
    void reportsSourceNodeTargetNodeAndOrder() {
        Scenario cluster = running(2);
        assertThat(forecastUpdate(cluster).waves().stream().flatMap(wave -> wave.moves().stream()))
                .extracting(Move::slot, Move::fromNodeId, Move::toNodeId, Move::order)
                .containsExactly(
                        expectedMove(cluster, 1),
                        expectedMove(cluster, 2));
    }

    private static Tuple expectedMove(Scenario cluster, int slot) {
        String node = cluster.newest(slot).getNodeId();
        return Assertions.tuple(slot, node, node, UpdateConfig.Order.STOP_FIRST);
    }

    @Test
    void continuesPastStagesAndMarksTheirPauses() {
        Scenario staged = running(5).updatePolicy(
                policy -> policy.setParallelism(count(2)).setCanary(count(1)).addPauseAfter(count(3)));
        Forecast forecast = forecastUpdate(staged);
        assertThat(waves(forecast)).isEqualTo("1, 2+3, 4+5");
        assertThat(forecast.waves()).extracting(Forecast.Wave::pause)
                .containsExactly(Forecast.Pause.CANARY, Forecast.Pause.STAGE, Forecast.Pause.NONE);
        assertThat(forecast.durationMillis()).isPresent();
    }

    @Test
    void includesTheWaitOfAnAutoPromotedCanary() {
        Forecast forecast = forecastUpdate(running(3)
                .updatePolicy(policy -> policy.setCanary(count(1)).setCanaryWait(Durations.fromSeconds(30))));
        assertThat(waves(forecast)).isEqualTo("1, 2, 3");
        assertThat(forecast.waves()).extracting(Forecast.Wave::pause)
                .containsExactly(Forecast.Pause.CANARY, Forecast.Pause.NONE, Forecast.Pause.NONE);
        assertThat(forecast.durationMillis().orElseThrow()).isGreaterThan(30_000);
    }

    @Test
    void startFirstNeedsCapacityForOneExtraTask() {
        Forecast forecast =
                forecastUpdate(running(3).updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST)));
        assertThat(forecast.peakExtraTasks()).isEqualTo(1);
        assertThat(forecast.waves().getFirst().moves().getFirst().order()).isEqualTo(UpdateConfig.Order.START_FIRST);
    }

    @Test
    void includesTheWaitForTheFirstBatch() {
        assertThat(forecastUpdate(running(3)).durationMillis()).hasValue(5_000 + 5_000);
    }

    @Test
    void includesTheDelaysAndTheMonitorPeriod() {
        Forecast forecast =
                forecastUpdate(running(3).updatePolicy(policy -> policy.setDelay(Durations.fromSeconds(10))));
        // Two delays between three slots, then a monitor period of the delay plus one second.
        assertThat(forecast.durationMillis()).hasValue(2 * 10_000 + 11_000);
    }

    @Test
    void usesRecentStartTimes() {
        Scenario cluster = Scenario.nodes(1).create("redis:1", 1).advance(4_000).settle();
        assertThat(RecentStarts.medianMillis(cluster.state(), "web")).hasValue(4_000);
        assertThat(forecastUpdate(cluster).durationMillis()).hasValue(4_000 + 5_000);
    }

    @Test
    void reportsUnschedulableSlotsAsBlockers() {
        Scenario cluster = running(2);
        for (String node : List.of("n1", "n2", "n3")) {
            cluster.availability(node, Node.Availability.PAUSE);
        }
        Forecast forecast = forecastUpdate(cluster);
        assertThat(forecast.blockers())
                .contains(
                        "web.1: no suitable node (3 nodes not available for new tasks): n1 is paused; n2 is paused; n3 is paused");
        assertThat(forecast.durationMillis()).isEmpty();
        assertThat(forecast.waves().getFirst().moves().getFirst().toNodeId()).isEmpty();
    }

    @Test
    void reportsTheBlockerOfAnUpdateThatWouldRollBack() {
        Scenario cluster = running(2).settleFor(10_000)
                .updatePolicy(policy -> policy.setFailureAction(UpdateConfig.FailureAction.ROLLBACK));
        for (String node : List.of("n1", "n2", "n3")) {
            cluster.availability(node, Node.Availability.PAUSE);
        }
        Forecast forecast = forecastUpdate(cluster);
        assertThat(forecast.blockers()).contains(
                "web.1: no suitable node (3 nodes not available for new tasks): n1 is paused; n2 is paused; n3 is paused");
        assertThat(forecast.durationMillis()).isEmpty();
    }

    @Test
    void scalingReplacesNoSlots() {
        Scenario cluster = running(2);
        Service scaledUp =
                cluster.service().toBuilder().setReplicated(ReplicatedMode.newBuilder().setReplicas(4)).build();
        Forecast forecast = forecast(cluster, List.of(Mutation.newBuilder().setPutService(scaledUp).build()));
        assertThat(forecast.waves()).isEmpty();
        assertThat(forecast.blockers()).isEmpty();
    }

    @Test
    void anUnschedulableScaleUpIsBlocked() {
        Scenario cluster = running(1).availability("n1", Node.Availability.DRAIN)
                .availability("n2", Node.Availability.DRAIN)
                .availability("n3", Node.Availability.PAUSE)
                .settle();
        Service scaledUp =
                cluster.service().toBuilder().setReplicated(ReplicatedMode.newBuilder().setReplicas(2)).build();
        assertThat(forecast(cluster, List.of(Mutation.newBuilder().setPutService(scaledUp).build())).blockers())
                .contains(
                        "web.2: no suitable node (3 nodes not available for new tasks): n1 is drained; n2 is drained; n3 is paused");
    }

    @Test
    void supersedesAnUpdateInProgress() {
        Scenario cluster = running(3).update("redis:2").settle();
        Forecast forecast = forecastUpdate(cluster, "redis:3");
        assertThat(forecast.waves().stream().flatMap(wave -> wave.moves().stream()).map(Move::slot))
                .containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void omitsSlotsBeyondTheSimulationBudget() {
        int[] steps = {0};
        Scenario cluster = running(5);
        Forecast forecast = Forecast.of(cluster.state(), "web", revisionMutations(cluster, "redis:2"), cluster.now(),
                () -> ++steps[0] < 6);
        assertThat(forecast.slotsOmitted()).isPositive();
        assertThat(forecast.slotsOmitted()
                + forecast.waves().stream().mapToInt(wave -> wave.moves().size()).sum()).isEqualTo(5);
        assertThat(forecast.durationMillis()).isEmpty();
    }

    @Test
    void doesNotModifyTheState() {
        Scenario cluster = running(3);
        ClusterState before = cluster.state();
        forecastUpdate(cluster);
        assertThat(cluster.state()).isSameAs(before);
    }

    @Test
    void aTaskOnADownNodeIsNotAnExtraTask() {
        Scenario cluster = running(3).nodeDown("n1").settleFor(6_000);
        assertThat(forecastUpdate(cluster).peakExtraTasks()).isZero();
        assertThat(forecastUpdate(cluster.updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST)))
                .peakExtraTasks())
                .isEqualTo(1);
    }

    @Test
    void aDownNodeDoesNotHideTheExtraTaskOfAGlobalService() {
        Scenario cluster = Scenario.nodes(3).createGlobal("redis:1").settle().nodeDown("n1")
                .updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST));
        assertThat(forecastUpdate(cluster).peakExtraTasks()).isEqualTo(1);
    }

    private static Scenario running(int replicas) {
        return Scenario.nodes(3).create("redis:1", replicas).settle();
    }

    private static Forecast forecastUpdate(Scenario cluster) {
        return forecastUpdate(cluster, "redis:2");
    }

    private static Forecast forecastUpdate(Scenario cluster, String image) {
        return forecast(cluster, revisionMutations(cluster, image));
    }

    private static Forecast forecast(Scenario cluster, List<Mutation> update) {
        return Forecast.of(cluster.state(), "web", update, cluster.now(), () -> true);
    }

    private static List<Mutation> revisionMutations(Scenario cluster, String image) {
        Service service = cluster.service();
        Revision.Builder next = cluster.state().currentRevision(service).orElseThrow().toBuilder();
        next.setNumber(service.getRevision() + 1).getTaskBuilder().getContainerBuilder().setImage(image);
        return List.of(Mutation.newBuilder().setPutRevision(next).build(),
                Mutation.newBuilder().setPutService(service.toBuilder().setRevision(next.getNumber())).build());
    }

    private static String waves(Forecast forecast) {
        return forecast.waves()
                .stream()
                .map(wave -> wave.moves()
                        .stream()
                        .map(move -> Integer.toString(move.slot()))
                        .collect(Collectors.joining("+")))
                .collect(Collectors.joining(", "));
    }

    private static Share count(int slots) {
        return Share.newBuilder().setCount(slots).build();
    }
}
