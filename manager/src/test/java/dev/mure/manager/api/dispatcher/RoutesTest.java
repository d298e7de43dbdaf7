package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.Assignment;
import dev.mure.v1.Cluster;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Hello;
import dev.mure.v1.IngressPort;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.MeshNode;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.Route;
import dev.mure.v1.RouteNetwork;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import dev.mure.v1.RoutesTaken;
import dev.mure.v1.Service;
import dev.mure.v1.SetDesiredState;
import dev.mure.v1.SetMeshNumber;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.TargetChanges;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the routes that are sent to agents, and when a task's stop is released to its agent. */
class RoutesTest extends AgentSessions {

    @BeforeEach
    void makeNodes() {
        for (String node : List.of("n1", "n2", "old")) {
            state.apply(Mutation.newBuilder().setPutNode(node(node)).build());
        }
    }

    private FakeAgent agent(String node) throws InterruptedException {
        return agent(node, 4);
    }

    private FakeAgent agent(String node, int level) throws InterruptedException {
        FakeAgent agent = new FakeAgent(channel).hello(Hello.newBuilder()
                .setNodeId(node)
                .setDescription(NodeDescription.newBuilder().setFeatureLevel(level)
                        .setTrafficAddress(node + ":7375")));
        agent.welcomed();
        return agent;
    }

    private void service(String id, int port) {
        Service.Builder service = Service.newBuilder().setId(id).setName(id)
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(2));
        if (port > 0) {
            service.getEndpointBuilder().addPorts(IngressPort.newBuilder().setPublishedPort(port).setTargetPort(80));
        }
        state.apply(Mutation.newBuilder().setPutService(service).build());
    }

    private void runs(String service, String task, String node) {
        state.apply(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId(task).setServiceId(service).setSlot(1)
                .setNodeId(node)
                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING))
                .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_RUNNING))).build());
    }

    /** Sets the task's desired state to SHUTDOWN and returns the state index of that change. */
    private long stop(String task) {
        return state.apply(Mutation.newBuilder().setSetDesiredState(
                SetDesiredState.newBuilder().setTaskId(task).setState(TaskState.TASK_STATE_SHUTDOWN)).build()).index();
    }

    private static void take(FakeAgent agent, long index) {
        agent.send(AgentMessage.newBuilder().setRoutesTaken(RoutesTaken.newBuilder().setIndex(index)).build());
    }

    /** Returns the next routes, skipping other messages. */
    private static Routes routes(FakeAgent agent) throws InterruptedException {
        ManagerMessage message = agent.next();
        while (!message.hasRoutes()) {
            message = agent.next();
        }
        return message.getRoutes();
    }

    private static List<String> targets(Routes routes) {
        return routes.getChangedList().stream().flatMap(route -> route.getTargetsList().stream())
                .map(RouteTarget::getTaskId).toList();
    }

    @Test
    void everyNodeKnowsTheWayToTasksThatServe() throws Exception {
        service("web", 8080);
        service("inner", 0);
        try (FakeAgent first = agent("n1"); FakeAgent second = agent("n2")) {
            Routes begin = routes(first);
            assertThat(begin.getComplete()).isTrue();
            assertThat(begin.getChangedList()).extracting(Route::getServiceName).containsExactly("web");
            assertThat(begin.getChanged(0).getTasksExpected()).isTrue();
            assertThat(begin.getChanged(0).getTargetsList()).isEmpty();
            assertThat(routes(second).getComplete()).isTrue();

            runs("inner", "t0", "n2");
            runs("web", "t1", "n2");
            for (FakeAgent agent : List.of(first, second)) {
                Routes changed = routes(agent);
                assertThat(changed.getComplete()).isFalse();
                assertThat(changed.getChanged(0).getTargetsList()).containsExactly(RouteTarget.newBuilder()
                        .setTaskId("t1").setSlot(1).setNodeId("n2").setTrafficAddress("n2:7375").build());
            }
            state.apply(Mutation.newBuilder().setRemoveService("web").build());
            assertThat(routes(first).getRemovedServiceIdsList()).containsExactly("web");
        }
    }

    @Test
    void anAgentThatKnowsHowIsToldOnlyOfTheTargetsThatChanged() throws Exception {
        service("web", 8080);
        try (FakeAgent older = agent("n1", 8); FakeAgent newer = agent("n2", 9)) {
            routes(older);
            routes(newer);
            runs("web", "t1", "n1");
            routes(older);
            routes(newer);

            runs("web", "t2", "n1");
            assertThat(targets(routes(older))).containsExactly("t1", "t2");
            Route grown = routes(newer).getChanged(0);
            assertThat(grown.getTargetsList()).isEmpty();
            assertThat(grown.getTargetChanges().getAddedList()).map(RouteTarget::getTaskId).containsExactly("t2");

            stop("t1");
            assertThat(targets(routes(older))).containsExactly("t2");
            assertThat(routes(newer).getChanged(0).getTargetChanges())
                    .isEqualTo(TargetChanges.newBuilder().addRemovedTaskIds("t1").build());
        }
    }

    /** The agent may still have routes from a session that predates this manager's start. */
    @Test
    void anAgentIsAlsoToldThatThereAreNoRoutes() throws Exception {
        try (FakeAgent agent = agent("n1")) {
            Routes none = routes(agent);
            assertThat(none.getComplete()).isTrue();
            assertThat(none.getChangedList()).isEmpty();
        }
    }

    @Test
    void agentsKnowThePortsOfTheirTasksAndWhoWasRemoved() throws Exception {
        state.apply(Mutation.newBuilder().setRemoveNode("old").build());
        service("web", 8080);
        runs("web", "t1", "n1");
        try (FakeAgent agent = agent("n1")) {
            assertThat(routes(agent).getRemovedNodeIdsList()).containsExactly("old");
            service("web", 9090);
            assertThat(routes(agent).getRemovedNodeIdsList()).isEmpty();
            state.apply(Mutation.newBuilder().setRemoveNode("n2").build());
            assertThat(routes(agent).getRemovedNodeIdsList()).containsExactly("n2");
        }
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            assertThat(agent.welcomed().getChanged(0).getEndpointPortsList())
                    .extracting(IngressPort::getPublishedPort).containsExactly(9090);
            service("web", 7070);
            assertThat(agent.next().getAssignments().getChanged(0).getEndpointPortsList())
                    .extracting(IngressPort::getPublishedPort).containsExactly(7070);
        }
    }

    @Test
    void aNodeThatTakesNoPartIsToldNothing() throws Exception {
        service("web", 8080);
        try (FakeAgent old = new FakeAgent(channel).hello("old"); FakeAgent agent = agent("n1")) {
            old.welcomed();
            assertThat(routes(agent).getComplete()).isTrue();
            runs("web", "t1", "old");
            runs("web", "t2", "n1");
            assertThat(targets(routes(agent))).containsExactly("t2");
            assertThat(old.next().getAssignments().getChanged(0).getTaskId()).isEqualTo("t1");
            assertThat(old.heardNothing()).isTrue();
        }
    }

    /** An agent of feature level 4 would treat a UDP port as a TCP port. */
    @Test
    void agentsHearOnlyOfPortsThatTheyKnow() throws Exception {
        Service.Builder dns = Service.newBuilder().setId("dns").setName("dns");
        for (PortConfig.Protocol protocol : List.of(PortConfig.Protocol.TCP, PortConfig.Protocol.UDP)) {
            dns.getEndpointBuilder().addPorts(
                    IngressPort.newBuilder().setProtocol(protocol).setPublishedPort(53).setTargetPort(53));
        }
        state.apply(Mutation.newBuilder().setPutService(dns).build());
        runs("dns", "t1", "n1");
        runs("dns", "t2", "n2");
        try (FakeAgent older = agent("n1", 4); FakeAgent newer = agent("n2", 5)) {
            Route toNewer = routes(newer).getChanged(0);
            assertThat(toNewer.getPortsList()).hasSize(2);
            assertThat(routes(older).getChanged(0).getPortsList()).extracting(IngressPort::getProtocol)
                    .containsExactly(PortConfig.Protocol.TCP);
            Route complete = toNewer;
            while (complete.getTargetsCount() < 2) {
                complete = routes(newer).getChanged(0);
            }
            assertThat(complete.getTargetsList()).extracting(RouteTarget::getDatagrams).containsExactly(false, true);
        }
        try (FakeAgent older = new FakeAgent(channel).hello("n1")) {
            assertThat(older.welcomed().getChanged(0).getEndpointPortsList()).hasSize(1);
        }
    }

    @Test
    void aTaskLeavesTheRoutesBeforeItIsToldToStop() throws Exception {
        service("web", 8080);
        runs("web", "t1", "n1");
        try (FakeAgent agent = agent("n1")) {
            assertThat(targets(routes(agent))).containsExactly("t1");
            take(agent, state.current().index());

            long stopped = stop("t1");
            Routes without = routes(agent);
            assertThat(without.getIndex()).isGreaterThanOrEqualTo(stopped);
            assertThat(targets(without)).isEmpty();
            take(agent, without.getIndex() + 7);
            await().untilAsserted(() -> assertThat(taken()).contains(without.getIndex()));

            reported.clear();
            leadership.leader = Optional.of("m2");
            dispatcher.tick();
            await().untilAsserted(() -> assertThat(taken()).containsExactly(without.getIndex()));

            state.apply(Mutation.newBuilder().setSettleRoutes(SettledRoutes.newBuilder().setIndex(stopped)).build());
            Assignment order = agent.next().getAssignments().getChanged(0);
            assertThat(order.getDesired().getState()).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        }
    }

    @Test
    void anAgentIsToldOfAShutdownDelayAndStopsTheTaskAfterIt() throws Exception {
        service("web", 8080);
        runs("web", "t1", "n1");
        try (FakeAgent agent = agent("n1")) {
            assertThat(targets(routes(agent))).containsExactly("t1");
            SettledRoutes.Builder settled = SettledRoutes.newBuilder().setIndex(stop("t1"));
            assertThat(targets(routes(agent))).isEmpty();

            settled.addDelayedBuilder().setServiceId(state.current().task("t1").orElseThrow().getServiceId());
            state.apply(Mutation.newBuilder().setSettleRoutes(settled).build());
            Assignment delayed = agent.next().getAssignments().getChanged(0);
            assertThat(delayed.getDesired().getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
            assertThat(delayed.getShutdownDelayed()).isTrue();

            state.apply(Mutation.newBuilder().setSettleRoutes(settled.clearDelayed()).build());
            Assignment released = agent.next().getAssignments().getChanged(0);
            assertThat(released.getDesired().getState()).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
            assertThat(released.getShutdownDelayed()).isFalse();
        }
    }

    @Test
    void aServiceIsFoundInItsNetworksAndItsTasksLeaveThemFirst() throws Exception {
        state.apply(Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("db").setNumber(1)
                .setTask(TaskSpec.newBuilder().addNetworks(
                        NetworkAttachment.newBuilder().setTarget("net").addAliases("data"))))
                .build());
        NetworkAddress virtualIp = NetworkAddress.newBuilder().setNetworkId("net").setAddress("10.80.0.5").build();
        NetworkAddress address = NetworkAddress.newBuilder().setNetworkId("net").setAddress("10.80.0.130").build();
        state.apply(Mutation.newBuilder().setPutService(Service.newBuilder().setId("db").setName("db").setRevision(1)
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(1)).addVirtualIps(virtualIp)).build());
        state.apply(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId("t1").setServiceId("db").setSlot(1)
                .setRevision(1).setNodeId("n1").addAddresses(address)
                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING))
                .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_RUNNING))).build());
        try (FakeAgent agent = new FakeAgent(channel).hello(Hello.newBuilder().setNodeId("n1")
                .setDescription(NodeDescription.newBuilder().setTrafficAddress("n1:7375")))) {
            assertThat(agent.welcomed().getChanged(0).getAddressesList()).containsExactly(address);
            Route route = routes(agent).getChanged(0);
            assertThat(route.getPortsList()).isEmpty();
            assertThat(route.getNetworksList()).containsExactly(RouteNetwork.newBuilder().setNetworkId("net")
                    .setVirtualIp("10.80.0.5").addAliases("data").build());
            assertThat(route.getTargets(0).getAddressesList()).containsExactly(address);
            stop("t1");
            assertThat(targets(routes(agent))).isEmpty();
            assertThat(agent.heardNothing()).as("the stop is held").isTrue();
        }
    }

    @Test
    void theMeshIsToldAsAWholeAndOnlyWhenItChanged() throws Exception {
        service("web", 8080);
        try (FakeAgent agent = agent("n1")) {
            assertThat(routes(agent).getMesh()).isEqualTo(Mesh.getDefaultInstance());
            state.apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId(CLUSTER).setEpoch(1)
                    .setMeshSubnet("10.127.240.0/20")).build(),
                    Mutation.newBuilder().setPutObject(NamedObject.newBuilder().setId("net").setName("shop")
                            .setNetwork(Network.newBuilder().setSubnet("10.80.0.0/18"))).build());
            assertThat(routes(agent).getMesh().getNetworksList()).extracting(MeshNetwork::getName)
                    .containsExactly("shop");
            runs("web", "t1", "n1");
            assertThat(routes(agent).hasMesh()).isFalse();
            try (FakeAgent other = new FakeAgent(channel).hello(Hello.newBuilder().setNodeId("n2").setDescription(
                    NodeDescription.newBuilder().setTrafficAddress("n2:7375").setNetworks(NetworkMembership.newBuilder()
                            .setPublicKey(ByteString.copyFromUtf8("key")))))) {
                other.welcomed();
                assertThat(routes(other).getMesh().getNodesList()).as("no planner runs here").isEmpty();
                state.apply(Mutation.newBuilder().setSetMeshNumber(
                        SetMeshNumber.newBuilder().setNodeId("n2").setNumber(3)).build());
                Mesh mesh = routes(agent).getMesh();
                assertThat(mesh.getNodesList()).containsExactly(MeshNode.newBuilder().setNodeId("n2").setNumber(3)
                        .setPublicKey(ByteString.copyFromUtf8("key")).setAddress("n2:7375").build());
                assertThat(routes(other).getMesh()).isEqualTo(mesh);
            }
        }
    }

    private List<Long> taken() {
        return reported.stream().flatMap(report -> report.getObservedList().stream())
                .filter(NodeObservations::hasRoutesTaken).map(NodeObservations::getRoutesTaken).toList();
    }

    @Test
    void theLeaderIsToldOnlyWhileAStopWaits() throws Exception {
        service("web", 8080);
        try (FakeAgent agent = agent("n1")) {
            take(agent, routes(agent).getIndex());
            agent.report(1, "t1", TaskState.TASK_STATE_RUNNING);
            assertThat(agent.next().getStatusAck().getSequence()).isEqualTo(1);
            assertThat(taken()).isEmpty();
        }
    }
}
