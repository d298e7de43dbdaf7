package dev.mure.agent.traffic.ports;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.ports.LoadBalancer.Selection;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mesh;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LoadBalancerTest {

    private static final PublishedPort PORT = new PublishedPort(PortConfig.Protocol.TCP, "", 8080, false);

    private final LoadBalancer signpost = new LoadBalancer("here");

    @Test
    void routesAreTakenWhenNobodyIsOnTheWayToATaskThatLeft() {
        assertThat(follow("a", "b")).isDone();
        Selection.Target first = to("a");
        Selection.Target second = to("a");
        Selection.Target staying = to("b");

        CompletableFuture<Void> taken = follow("b", "c");
        CompletableFuture<Void> next = follow("b", "c", "d");
        assertThat(taken).isNotDone();
        signpost.onConnected(first);
        assertThat(taken).isNotDone();
        signpost.onFailed(second);
        assertThat(taken).isDone();
        assertThat(next).isDone();
        signpost.onConnected(staying);
    }

    /** Under load, a task that is back in the routes always has a connection in flight. */
    @Test
    void aTaskThatCameBackHoldsUpNobody() {
        assertThat(follow("a")).isDone();
        to("a");
        CompletableFuture<Void> taken = follow("b");
        assertThat(taken).isNotDone();
        assertThat(follow("a", "b")).isDone();
        assertThat(taken).isDone();
    }

    @Test
    void aFailureIsNewsOnce() {
        assertThat(follow("a")).isDone();
        assertThat(signpost.onFailed(to("a"))).isTrue();
        assertThat(signpost.onFailed(to("a"))).isFalse();
    }

    @Test
    void whereNobodyServesItDependsOnWhatIsExpected() {
        assertThat(signpost.select(PORT, Set.of())).isEqualTo(new Selection.Unavailable());
        assertThat(follow()).isDone();
        assertThat(signpost.select(PORT, Set.of())).isEqualTo(new Selection.Wait());
        assertThat(signpost.applyRoutes(table(Route.newBuilder()))).isDone();
        assertThat(signpost.select(PORT, Set.of())).isEqualTo(new Selection.Unavailable());
    }

    /** An agent of an older version has no tunnel server. */
    @Test
    void tasksOfOtherNodesNeedADoor() {
        assertThat(signpost.applyRoutes(table(Route.newBuilder().addTargets(target("a").setNodeId("there"))))).isDone();
        assertThat(signpost.select(PORT, Set.of())).isEqualTo(new Selection.Unavailable());
        assertThat(signpost.applyRoutes(table(Route.newBuilder()
                .addTargets(target("a").setNodeId("there").setTrafficAddress("there:7372"))))).isDone();
        assertThat(signpost.select(PORT, Set.of())).isInstanceOf(Selection.Target.class);
    }

    /** An agent at feature level 4 accepts only TCP connections. */
    @Test
    void datagramsGoOnlyToAgentsThatTakeThem() {
        PublishedPort dns = new PublishedPort(PortConfig.Protocol.UDP, "", 53, false);
        RouteTarget.Builder older = target("a").setNodeId("there").setTrafficAddress("there:7373");
        Route.Builder route = Route.newBuilder().addPorts(IngressPort.newBuilder()
                .setProtocol(PortConfig.Protocol.UDP).setPublishedPort(53).setTargetPort(53));
        assertThat(signpost.applyRoutes(table(route.clone().addTargets(older)))).isDone();
        assertThat(signpost.select(dns, Set.of())).isEqualTo(new Selection.Unavailable());
        assertThat(signpost.select(PORT, Set.of())).isInstanceOf(Selection.Target.class);
        assertThat(signpost.applyRoutes(table(route.clone().addTargets(older.setDatagrams(true))))).isDone();
        Selection.Target way = (Selection.Target) signpost.select(dns, Set.of());
        assertThat(signpost.isStillValid(dns, way)).isTrue();
        assertThat(signpost.applyRoutes(table(route.clone().addTargets(target("b"))))).isNotDone();
        assertThat(signpost.isStillValid(dns, way)).isFalse();
    }

    @Test
    void datagramsThatWaitKeepNoConnectionOut() {
        PublishedPort dns = new PublishedPort(PortConfig.Protocol.UDP, "", 53, false);
        for (int i = 0; i < 5_000; i++) {
            assertThat(signpost.tryStartWaiting(dns)).isTrue();
        }
        assertThat(signpost.tryStartWaiting(dns)).isFalse();
        assertThat(signpost.tryStartWaiting(PORT)).isTrue();
        signpost.stopWaiting(dns);
        assertThat(signpost.tryStartWaiting(dns)).isTrue();
    }

    @Test
    void nobodyWaitsWhereOnlyOtherNodesServe() {
        assertThat(signpost.applyRoutes(table(Route.newBuilder().setTasksExpected(true)
                .addTargets(target("a").setNodeId("there"))))).isDone();
        assertThat(signpost.select(PORT, Set.of())).isEqualTo(new Selection.Unavailable());
        assertThat(follow("a")).isDone();
        assertThat(signpost.select(PORT, Set.of("a"))).isEqualTo(new Selection.Wait());
    }

    private Selection.Target to(String taskId) {
        while (true) {
            Selection.Target way = (Selection.Target) signpost.select(PORT, Set.of());
            if (way.target().getTaskId().equals(taskId)) {
                return way;
            }
            signpost.onConnected(way);
        }
    }

    private CompletableFuture<Void> follow(String... taskIds) {
        Route.Builder route = Route.newBuilder().setTasksExpected(true);
        Arrays.stream(taskIds).map(LoadBalancerTest::target).forEach(route::addTargets);
        return signpost.applyRoutes(table(route));
    }

    private static RouteTarget.Builder target(String taskId) {
        return RouteTarget.newBuilder().setTaskId(taskId).setNodeId("here");
    }

    private static PortTable table(Route.Builder route) {
        return PortTable.of(new RouteTable(Map.of("web", route.setServiceId("web")
                .addPorts(IngressPort.newBuilder().setPublishedPort(8080).setTargetPort(80)).build()), Set.of(),
                Mesh.getDefaultInstance()));
    }
}
