package dev.mure.manager.planning.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.planning.forecast.Forecast;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutView;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Service;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.Order;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the shutdown delay with the real planners. The services have a Traefik label, so their default delay is 20 s.
 */
class DelayedStopsTest {

    private static Scenario web(int replicas) {
        Scenario web = Scenario.nodes(3);
        List.of("n1", "n2", "n3").forEach(node -> web.agentFeatureLevel(node, FeatureLevel.CURRENT));
        return web.create("v1", replicas).publish(8080).label("traefik.http.routers.web.rule").settleFor(6_000);
    }

    private static Scenario setDelay(Scenario web, long seconds) {
        Service.Builder service = web.service().toBuilder();
        service.getEndpointBuilder().setShutdownDelay(Durations.fromSeconds(seconds));
        return web.commit(Mutation.newBuilder().setPutService(service));
    }

    private static Scenario setOrder(Scenario web, Order order, int parallelism) {
        return web.updatePolicy(
                update -> update.setOrder(order).setParallelism(Share.newBuilder().setCount(parallelism)));
    }

    private static List<Task> leavingTasks(Scenario web) {
        return web.state().leavingTasks();
    }

    /** Returns the whole seconds from the first task leaving the routes until that task terminates. */
    private static long secondsServed(Scenario web) {
        for (int i = 0; i < 1_000; i++) {
            if (!leavingTasks(web).isEmpty()) {
                Task task = leavingTasks(web).getFirst();
                while (web.state().task(task.getId()).filter(TaskStates::isRunning).isPresent()) {
                    assertThat(web.now() - task.getLeaving().getClockMillis()).isLessThan(100_000);
                    web.settleFor(100);
                }
                return (web.now() - task.getLeaving().getClockMillis()) / 1_000;
            }
            if (!web.stepAgents()) {
                web.advance(100);
            }
        }
        throw new AssertionError("no task left the routes");
    }

    private static Arguments row(String name, int replicas, Consumer<Scenario> change, long seconds) {
        return Arguments.argumentSet(name, replicas, change, seconds);
    }

    static Stream<Arguments> stops() {
        return Stream.of(
                row("stop-first", 2, web -> web.update("v2"), 20),
                row("stop-first of the only task", 1, web -> web.update("v2"), 0),
                row("stop-first of all at once", 2, web -> setOrder(web, Order.STOP_FIRST, 0).update("v2"), 0),
                row("start-first of the only task", 1, web -> setOrder(web, Order.START_FIRST, 1).update("v2"), 20),
                row("scale-down", 3, web -> web.scale(1), 20),
                row("scale to zero", 3, web -> web.scale(0), 0),
                row("removal", 3, Scenario::remove, 0),
                row("node drain", 3, web -> web.availability("n1", Node.Availability.DRAIN), 20),
                row("explicit delay", 2, web -> setDelay(web, 45).scale(1), 45),
                row("turned off", 2, web -> setDelay(web, 0).scale(1), 0));
    }

    @ParameterizedTest
    @MethodSource("stops")
    void aTaskKeepsServingWhileAnotherIsReady(int replicas, Consumer<Scenario> change, long seconds) {
        Scenario web = web(replicas);
        change.accept(web);
        assertThat(secondsServed(web)).isEqualTo(seconds);
        web.settleFor(120_000);
        assertThat(leavingTasks(web)).isEmpty();
        assertThat(DeferredStops.needsRelease(web.state())).isFalse();
    }

    @Test
    void anExplicitDelayAppliesWithoutPortsOrNetworks() {
        assertThat(secondsServed(setDelay(Scenario.nodes(2).create("v1", 2).settle(), 7).scale(1))).isEqualTo(7);
    }

    /**
     * Simulates proxies that poll every 15 s, one for each phase offset. Their targets must always be running tasks.
     */
    @ParameterizedTest
    @CsvSource({"START_FIRST,1,1", "START_FIRST,3,1", "START_FIRST,3,0", "STOP_FIRST,2,1", "STOP_FIRST,3,2"})
    void aPollingProxyNeverTargetsAStoppedTask(Order order, int replicas, int parallelism) {
        Scenario web = setOrder(web(replicas), order, parallelism);
        List<Set<String>> proxies = new ArrayList<>(Stream.generate(() -> routedTaskIds(web)).limit(15).toList());
        web.update("v2");
        for (int second = 0; second < 60; second++) {
            web.settleFor(1_000);
            for (Set<String> targets : proxies) {
                assertThat(targets).isNotEmpty()
                        .allMatch(id -> web.state().task(id).filter(TaskStates::isRunning).isPresent());
            }
            proxies.set(second % 15, routedTaskIds(web));
        }
        assertThat(web.update()).startsWith("completed");
        assertThat(web.countRunning("v1")).isZero();
    }

    private static Set<String> routedTaskIds(Scenario web) {
        return new HashSet<>(ServiceRoutes.of(web.state(), web.service().getId()).orElseThrow().getTargetsList()
                .stream().map(RouteTarget::getTaskId).toList());
    }

    @Test
    void eachTaskHasItsOwnDelay() {
        Scenario web = web(3).scale(2).settleFor(12_000).scale(1).settleFor(9_000);
        assertThat(web.countRunning("v1")).isEqualTo(2);
        assertThat(web.settleFor(10_000).countRunning("v1")).isEqualTo(2);
        assertThat(web.settleFor(2_000).countRunning("v1")).isEqualTo(1);
    }

    @Test
    void aNewLeaderContinuesTheDelay() {
        Scenario web = web(2).scale(1).settleFor(5_000).advanceWithoutLeader(8_000).leaderChange();
        assertThat(new RouteConvergence().check(web.state(), _ -> 0, web.now())).isEmpty();
        assertThat(new RouteConvergence().check(web.state(), _ -> 0, web.now() + 7_000).orElseThrow().getDelayedList())
                .isEmpty();
        assertThat(secondsServed(web)).isEqualTo(20);
    }

    @Test
    void theDelayEndsWhenTheLastReadyTaskFails() {
        Scenario web = web(2).scale(1).settleFor(5_000);
        assertThat(secondsServed(web.observe(1, TaskState.TASK_STATE_FAILED))).isEqualTo(5);
    }

    @Test
    void disablingTheDelayEndsARunningOne() {
        assertThat(secondsServed(setDelay(web(2).scale(1).settleFor(5_000), 0))).isEqualTo(5);
    }

    @Test
    void aReleasedStopIsNotHeldAgain() {
        Scenario web = web(2).scale(1).settleFor(1_000);
        Task task = leavingTasks(web).getFirst();
        SettledRoutes stale = DeferredStops.settledRoutes(web.state());
        web.advance(19_000).commit(RouteConvergence.mutation(web.state(), stale, web.now()).toBuilder());
        assertThat(DeferredStops.isDeferred(web.state(), task)).isFalse();
        setDelay(web, 600).commit(RouteConvergence.mutation(web.state(), stale, web.now()).toBuilder());
        assertThat(DeferredStops.isDeferred(web.state(), task)).isFalse();
    }

    @Test
    void theDefaultChangesNeitherTheSpecNorTheFeatureLevel() {
        Scenario web = web(2).scale(1).settleFor(1_000);
        SettledRoutes settled = DeferredStops.settledRoutes(web.state());
        assertThat(settled.getDelayedList()).hasSize(1);
        assertThat(NewFields.of(settled)).isEqualTo(NewFields.NONE);
        assertThat(web.service().getEndpoint().hasShutdownDelay()).isFalse();
    }

    private static Scenario withShortDeadlines(int replicas) {
        return setDelay(web(replicas), 90).updatePolicy(update -> update.setStartDeadline(Durations.fromSeconds(10))
                .setProgressDeadline(Durations.fromSeconds(20)));
    }

    @Test
    void rolloutDeadlinesAllowForTheDelay() {
        assertThat(withShortDeadlines(2).update("v2").settleFor(200_000).update()).startsWith("completed");
    }

    @Test
    void deadlinesOfARolloutStartedDuringADelayAllowForIt() {
        Scenario web = withShortDeadlines(2).update("v2").settleFor(5_000).update("v3").settleFor(200_000);
        assertThat(web.update()).startsWith("completed");
        assertThat(web.countRunning("v3")).isEqualTo(2);
    }

    @Test
    void aDelayedTaskCountsAgainstTheDisruptionBudget() {
        Scenario web = withShortDeadlines(6).availability("n1", Node.Availability.DRAIN);
        for (int second = 0; second < 200; second++) {
            assertThat(routedTaskIds(web.settleFor(1_000))).hasSizeGreaterThanOrEqualTo(5);
        }
        assertThat(web.placement()).doesNotContain("n1");
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST", "START_FIRST"})
    void rolloutStatusShowsTheWait(Order order) {
        Scenario web = setOrder(web(2), order, 1).update("v2");
        while (leavingTasks(web).isEmpty()) {
            web.settleFor(100);
        }
        Task old = leavingTasks(web).getFirst();
        web.settleFor(old.getLeaving().getClockMillis() + 2_000 - web.now());
        RolloutView view = new RolloutViews(web.state(), web.now()).of(web.service(), web.rollout());
        assertThat(view.getWaitingForList()).anySatisfy(line -> assertThat(line).startsWith("web." + old.getSlot()
                + " keeps its old task serving on " + old.getNodeId() + ", shutdown-delay: 18s left"));
        assertThat(new TaskProblem(web.state()).describe(old))
                .isEqualTo("keeps serving until its shutdown delay has ended");
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST,1,0,0,0", "STOP_FIRST,3,20000,60000,0", "START_FIRST,3,20000,20000,3"})
    void theForecastIncludesTheDelay(Order order, int replicas, long delay, long minMillis, int extraTasks) {
        Scenario web = setOrder(web(replicas), order, 1).update("v2");
        Forecast plan = Forecast.of(web.state(), web.service().getId(), List.of(), web.now(), () -> true);
        assertThat(plan.shutdownDelayMillis()).isEqualTo(delay);
        assertThat(plan.durationMillis().orElseThrow()).isBetween(minMillis, minMillis + 19_999);
        assertThat(plan.peakExtraTasks()).isEqualTo(extraTasks);
    }
}
