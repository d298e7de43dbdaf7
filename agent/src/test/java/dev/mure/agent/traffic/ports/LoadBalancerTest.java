package dev.mure.agent.traffic.ports;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.ports.LoadBalancer.Selection;
import dev.mure.v1.Domain;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mesh;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.TargetPort;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class LoadBalancerTest {

    private static final PublishedPort PORT = new PublishedPort(PortConfig.Protocol.TCP, "", 8080, false);

    private final Set<String> silentNodes = new HashSet<>();
    private final LoadBalancer balancer = new LoadBalancer("here", silentNodes::contains);

    @Test
    void acknowledgesRoutesOnceNoConnectionToARemovedTaskIsInFlight() {
        assertThat(applyRoutes("a", "b")).isDone();
        Selection.Target first = selectTask("a");
        Selection.Target second = selectTask("a");
        Selection.Target staying = selectTask("b");

        CompletableFuture<Void> acknowledged = applyRoutes("b", "c");
        CompletableFuture<Void> next = applyRoutes("b", "c", "d");
        assertThat(acknowledged).isNotDone();
        balancer.onConnected(first);
        assertThat(acknowledged).isNotDone();
        balancer.onFailed(second);
        assertThat(acknowledged).isDone();
        assertThat(next).isDone();
        balancer.onConnected(staying);
    }

    /** Under load, a task that is back in the routes always has a connection in flight. */
    @Test
    void aTaskThatReturnsDoesNotDelayTheAcknowledgement() {
        assertThat(applyRoutes("a")).isDone();
        selectTask("a");
        CompletableFuture<Void> acknowledged = applyRoutes("b");
        assertThat(acknowledged).isNotDone();
        assertThat(applyRoutes("a", "b")).isDone();
        assertThat(acknowledged).isDone();
    }

    @Test
    void reportsOnlyTheFirstFailureOfATask() {
        assertThat(applyRoutes("a")).isDone();
        assertThat(balancer.onFailed(selectTask("a"))).isTrue();
        assertThat(balancer.onFailed(selectTask("a"))).isFalse();
    }

    @Test
    void withoutTargetsWaitsOnlyIfTasksAreExpected() {
        assertThat(balancer.select(PORT, Set.of())).isEqualTo(new Selection.Unavailable());
        assertThat(applyRoutes()).isDone();
        assertThat(balancer.select(PORT, Set.of())).isEqualTo(new Selection.Wait());
        assertThat(balancer.applyRoutes(table(Route.newBuilder()))).isDone();
        assertThat(balancer.select(PORT, Set.of())).isEqualTo(new Selection.Unavailable());
    }

    @Test
    void remoteTasksNeedATunnelAddress() {
        assertThat(balancer.applyRoutes(table(Route.newBuilder().addTargets(target("a").setNodeId("there"))))).isDone();
        assertThat(balancer.select(PORT, Set.of())).isEqualTo(new Selection.Unavailable());
        assertThat(balancer.applyRoutes(table(Route.newBuilder()
                .addTargets(target("a").setNodeId("there").setTrafficAddress("there:7372"))))).isDone();
        assertThat(balancer.select(PORT, Set.of())).isInstanceOf(Selection.Target.class);
    }

    @Test
    void aFlowOfDatagramsIsValidUntilItsTaskLeavesTheRoute() {
        PublishedPort dns = new PublishedPort(PortConfig.Protocol.UDP, "", 53, false);
        RouteTarget.Builder remote = target("a").setNodeId("there").setTrafficAddress("there:7373");
        Route.Builder route = Route.newBuilder().addPorts(IngressPort.newBuilder()
                .setProtocol(PortConfig.Protocol.UDP).setPublishedPort(53).setTargetPort(53));
        assertThat(balancer.applyRoutes(table(route.clone().addTargets(remote)))).isDone();
        assertThat(balancer.select(PORT, Set.of())).isInstanceOf(Selection.Target.class);
        Selection.Target selection = (Selection.Target) balancer.select(dns, Set.of());
        assertThat(balancer.isStillValid(dns, selection)).isTrue();
        assertThat(balancer.applyRoutes(table(route.clone().addTargets(target("b"))))).isNotDone();
        assertThat(balancer.isStillValid(dns, selection)).isFalse();
    }

    @Test
    void waitingDatagramsDoNotCountAgainstWaitingConnections() {
        PublishedPort dns = new PublishedPort(PortConfig.Protocol.UDP, "", 53, false);
        for (int i = 0; i < 5_000; i++) {
            assertThat(balancer.tryStartWaiting(dns)).isTrue();
        }
        assertThat(balancer.tryStartWaiting(dns)).isFalse();
        assertThat(balancer.tryStartWaiting(PORT)).isTrue();
        balancer.stopWaiting(dns);
        assertThat(balancer.tryStartWaiting(dns)).isTrue();
    }

    @Test
    void doesNotWaitIfOnlyUnreachableNodesHaveTasks() {
        assertThat(balancer.applyRoutes(table(Route.newBuilder().setTasksExpected(true)
                .addTargets(target("a").setNodeId("there"))))).isDone();
        assertThat(balancer.select(PORT, Set.of())).isEqualTo(new Selection.Unavailable());
        assertThat(applyRoutes("a")).isDone();
        assertThat(balancer.select(PORT, Set.of("a"))).isEqualTo(new Selection.Wait());
    }

    @Test
    void anOldTaskKeepsItsTargetPort() {
        Domain domain = Domain.newBuilder().setName("a.test").setPath("/api").setTarget(90).build();
        assertThat(balancer.applyRoutes(table(Route.newBuilder().addDomains(domain).addTargets(target("new"))
                .addTargets(target("old")
                        .addTargetPorts(TargetPort.newBuilder().setPublishedPort(8080).setUdp(true).setTarget(1))
                        .addTargetPorts(TargetPort.newBuilder().setPublishedPort(8080).setTarget(2))
                        .addTargetPorts(TargetPort.newBuilder().setDomain("a.test").setTarget(3))
                        .addTargetPorts(TargetPort.newBuilder().setDomain("a.test/api").setTarget(4))))))
                .isDone();

        assertThat(selectTask("new").port()).isEqualTo(80);
        assertThat(selectTask("old").port()).isEqualTo(2);
        assertThat(balancer.isStillValid(PORT, selectTask("old"))).isTrue();
        assertThat(
                ((Selection.Target) balancer.select(domain, Set.of("old"), Optional.empty(), Optional.empty())).port())
                .isEqualTo(90);
        assertThat(
                ((Selection.Target) balancer.select(domain, Set.of("new"), Optional.empty(), Optional.empty())).port())
                .isEqualTo(4);
    }

    @Test
    void aWaitingRequestFollowsItsDomainUnlessItWasPreparedForOtherSettings() {
        Domain routed = Domain.newBuilder().setName("a.test").setTarget(80).build();
        Domain moved = routed.toBuilder().setTarget(90).build();

        assertThat(balancer.applyRoutes(table(Route.newBuilder().addDomains(moved).addTargets(target("a"))))).isDone();
        assertThat(((Selection.Target) balancer.select(routed, Set.of(), Optional.empty(), Optional.empty())).port())
                .isEqualTo(90);

        assertThat(balancer.applyRoutes(table(
                Route.newBuilder().addDomains(moved.toBuilder().setBasicAuth("users")).addTargets(target("a")))))
                .isDone();
        assertThat(balancer.select(routed, Set.of(), Optional.empty(), Optional.empty()))
                .isEqualTo(new Selection.Unavailable());
    }

    private Selection.Target selectTask(String taskId) {
        while (true) {
            Selection.Target selection = (Selection.Target) balancer.select(PORT, Set.of());
            if (selection.target().getTaskId().equals(taskId)) {
                return selection;
            }
            balancer.onConnected(selection);
        }
    }

    private CompletableFuture<Void> applyRoutes(String... taskIds) {
        Route.Builder route = Route.newBuilder().setTasksExpected(true);
        Arrays.stream(taskIds).map(LoadBalancerTest::target).forEach(route::addTargets);
        return balancer.applyRoutes(table(route));
    }

    private static RouteTarget.Builder target(String taskId) {
        return RouteTarget.newBuilder().setTaskId(taskId).setNodeId("here");
    }

    private static PortTable table(Route.Builder route) {
        return PortTable.of(new RouteTable(Map.of("web", route.setServiceId("web")
                .addPorts(IngressPort.newBuilder().setPublishedPort(8080).setTargetPort(80)).build()), Set.of(),
                Mesh.getDefaultInstance()));
    }

    @Test
    void aSilentNodeIsOnlyALastResortEvenForThePreferredRevisionOrAPinnedTask() {
        Domain domain = Domain.newBuilder().setName("a.test").setTarget(80).build();
        assertThat(balancer.applyRoutes(table(Route.newBuilder().addDomains(domain).addTargets(target("alive"))
                .addTargets(target("dead").setNodeId("there").setTrafficAddress("there:7373"))))).isDone();
        Optional<Predicate<RouteTarget>> preferDead = Optional.of(task -> task.getTaskId().equals("dead"));
        silentNodes.add("there");

        for (Optional<Predicate<RouteTarget>> preferred : List.of(preferDead,
                Optional.<Predicate<RouteTarget>>empty())) {
            for (int i = 0; i < 2; i++) {
                assertThat(((Selection.Target) balancer.select(domain, Set.of(), preferred, Optional.empty())).target()
                        .getTaskId())
                        .isEqualTo("alive");
            }
        }
        LoadBalancer.Affinity pinnedToDead = new LoadBalancer.Affinity() {
            @Override
            public boolean isPinned(RouteTarget task) {
                return task.getTaskId().equals("dead");
            }

            @Override
            public long rank(RouteTarget task) {
                return 0;
            }
        };
        assertThat(((Selection.Target) balancer.select(domain, Set.of(), Optional.empty(), Optional.of(pinnedToDead)))
                .target().getTaskId()).isEqualTo("alive");
        assertThat(balancer.select(domain, Set.of("alive"), Optional.empty(), Optional.empty()))
                .isInstanceOf(Selection.Target.class);
        assertThat(balancer.hasResponsiveTarget(domain)).isTrue();
        silentNodes.add("here");
        assertThat(balancer.hasResponsiveTarget(domain)).isFalse();
    }
}
