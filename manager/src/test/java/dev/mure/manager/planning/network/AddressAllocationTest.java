package dev.mure.manager.planning.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mutation;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.Node;
import dev.mure.v1.Route;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how the planners allocate mesh numbers to nodes, addresses to tasks and virtual IPs to services. */
class AddressAllocationTest {

    private static Scenario withShopNetwork(int nodes) {
        Scenario scenario = Scenario.nodes(nodes);
        for (int i = 1; i <= nodes; i++) {
            scenario.joinMesh("n" + i);
        }
        return scenario.createNetwork("shop", "10.80.0.0/18").create("v1", 0).attachNetworks("shop");
    }

    private static int meshNumber(Scenario scenario, String node) {
        return scenario.state().node(node).map(Node::getMeshNumber).orElseThrow();
    }

    private static List<String> addresses(Task task) {
        return task.getAddressesList().stream().map(NetworkAddress::getAddress).toList();
    }

    private static List<String> networksWithVirtualIp(Scenario scenario) {
        return scenario.service().getVirtualIpsList().stream().map(NetworkAddress::getNetworkId).toList();
    }

    @Test
    void nodesGetStableMeshNumbersWithTheFirstNetwork() {
        Scenario scenario = Scenario.nodes(4).joinMesh("n1").joinMesh("n2");
        assertThat(meshNumber(scenario, "n1")).as("before there is a network").isZero();
        scenario.createNetwork("shop", "10.80.0.0/18").joinMesh("n3");
        assertThat(List.of(meshNumber(scenario, "n1"), meshNumber(scenario, "n2"), meshNumber(scenario, "n3"),
                meshNumber(scenario, "n4"))).containsExactly(1, 2, 3, 0);
        scenario.reportMembership("n2", NetworkMembership.newBuilder().setTrouble("no TUN device"));
        assertThat(meshNumber(scenario, "n2")).isEqualTo(2);
        scenario.removeNode("n1").joinMesh("n4");
        assertThat(meshNumber(scenario, "n4")).as("the lowest free one").isEqualTo(1);
    }

    @Test
    void tasksGetAddressesRoundRobinFromTheirNodesRange() {
        Scenario web = withShopNetwork(2).scale(3);
        assertThat(web.placement()).isEqualTo("1@n1 2@n2 3@n1");
        assertThat(addresses(web.newest(1))).containsExactly("10.80.0.130");
        assertThat(addresses(web.newest(2))).containsExactly("10.80.1.2");
        assertThat(addresses(web.newest(3))).containsExactly("10.80.0.131");
        web.settle().observe(3, TaskState.TASK_STATE_FAILED).settleFor(6_000);
        assertThat(addresses(web.newest(3))).as("differs from its predecessor's").containsExactly("10.80.0.132");
    }

    @Test
    void anAddressIsReleasedWhenItsTaskTerminates() {
        Scenario web = Scenario.nodes(1).joinMesh("n1").createNetwork("shop", "10.80.0.0/26").create("v1", 0)
                .attachNetworks("shop").scale(5).settle();
        assertThat(web.placement()).isEqualTo("1@n1 2@n1 3@n1 4@n1 5@");
        assertThat(web.newest(5).getStatus().getError()).isEqualTo("no suitable node (no address left in its"
                + " networks on 1 node): n1: network shop has no address left");
        Task failed = web.newest(1);
        web.observe(failed, TaskState.TASK_STATE_FAILED);
        assertThat(web.newest(5).getNodeId()).isEqualTo("n1");
        assertThat(addresses(web.newest(5))).as("other addresses are allocated first").isNotEqualTo(addresses(failed));
    }

    @Test
    void aFullNodeCanBeUpdated() {
        Scenario web = Scenario.nodes(1).joinMesh("n1").createNetwork("shop", "10.80.0.0/26").create("v1", 0)
                .attachNetworks("shop").scale(4).settleFor(10_000).update("v2").settleFor(60_000);
        assertThat(web.countRunning("v2")).isEqualTo(4);
        assertThat(web.update()).isEqualTo("completed: update completed");
    }

    @Test
    void aNodeWithoutARangeInTheNetworkGetsNoneOfItsTasks() {
        Scenario web = Scenario.nodes(9);
        for (int i = 1; i <= 9; i++) {
            web.joinMesh("n" + i);
        }
        web.createNetwork("small", "10.80.0.0/26").create("v1", 0).attachNetworks("small").scale(9);
        assertThat(web.placement()).doesNotContain("n8").doesNotContain("n9");
        web.update(spec -> {
            spec.getPlacementBuilder().addConstraints("node.hostname==n9");
            return spec;
        }).scale(10);
        assertThat(web.newest(10).getStatus().getError()).contains("no address left in its networks on 1 node",
                "n9: network small has addresses for 7 nodes only");
    }

    @Test
    void theHostNetworkNeedsNoAddress() {
        Scenario web = Scenario.nodes(1).createNetwork("shop", "10.80.0.0/18").create("v1", 0)
                .update(spec -> {
                    spec.addNetworksBuilder().setTarget("host");
                    return spec;
                }).scale(1).settle();
        assertThat(web.slot(1)).isEqualTo("v1 running/running");
        assertThat(web.newest(1).getAddressesList()).isEmpty();
        assertThat(web.service().getVirtualIpsList()).isEmpty();
    }

    @Test
    void aServiceHasAVirtualIpInEachNetworkThatItsTasksUse() {
        Scenario web = withShopNetwork(1).createNetwork("back", "10.90.0.0/24").scale(2).settleFor(6_000);
        List<NetworkAddress> before = web.service().getVirtualIpsList();
        assertThat(networksWithVirtualIp(web)).containsExactly("id-of-shop");
        web.attachNetworks("back");
        assertThat(networksWithVirtualIp(web)).as("old tasks still receive traffic").containsExactly("id-of-back",
                "id-of-shop");
        assertThat(web.service().getVirtualIpsList()).containsAll(before);
        long version = web.service().getSpecVersion();
        web.settleFor(30_000);
        assertThat(networksWithVirtualIp(web)).containsExactly("id-of-back");
        assertThat(web.service().getSpecVersion()).as("not requested").isEqualTo(version);
        web.commit(Mutation.newBuilder().setPutService(web.service().toBuilder()
                .setEndpoint(EndpointSpec.newBuilder().setMode(EndpointSpec.Mode.DNSRR))));
        assertThat(networksWithVirtualIp(web)).isEmpty();
    }

    @Test
    void aTaskIsListedInTheRouteAsStartingUntilItRuns() {
        Scenario web = withShopNetwork(1).scale(1);
        Route starting = ServiceRoutes.of(web.state(), web.service().getId()).orElseThrow();
        assertThat(starting.getTargetsList()).isEmpty();
        assertThat(starting.getStartingList()).singleElement()
                .satisfies(task -> assertThat(task.getAddressesList()).isEqualTo(web.newest(1).getAddressesList()));

        Route running = ServiceRoutes.of(web.settle().state(), web.service().getId()).orElseThrow();
        assertThat(running.getTargetsList()).hasSize(1);
        assertThat(running.getStartingList()).isEmpty();
    }

    /** Returns eight nodes, of which n8 has no subnet in the network {@code small}. */
    private static Scenario withShutOutNode() {
        return withShopNetwork(8).createNetwork("small", "10.90.0.0/26").agentFeatureLevel("n8", FeatureLevel.CURRENT);
    }

    private static Scenario askForLowerNumber(Scenario scenario, String node) {
        return scenario.report(node,
                agent -> agent.setNetworks(agent.getNetworks().toBuilder().setWantsLowerNumber(true)));
    }

    private static Scenario leave(Scenario scenario, String node) {
        return scenario.commit(Mutation.newBuilder().setLeaveNode(node)).settleFor(6_000).nodeDown(node);
    }

    private static List<Explanation> explainAddresses(Scenario scenario) {
        return new Explanations(scenario.state(), scenario.now(), ManagerObservations.HEALTHY).all().stream()
                .filter(explanation -> explanation.getCause().equals("no-address")).toList();
    }

    @Test
    void aNewWorkerRunsTasksAfter200HaveLeft() {
        Scenario web = Scenario.nodes(201).createNetwork("shop", "10.80.0.0/18").create("v1", 0).attachNetworks("shop");
        for (int i = 1; i <= 200; i++) {
            leave(web.joinMesh("n" + i), "n" + i);
        }

        assertThat(web.joinMesh("n201").scale(1).settle().placement()).isEqualTo("1@n201");
        assertThat(MeshView.of(web.state()).getNodesList()).hasSize(1);
    }

    @Test
    void aLeavingNodeKeepsItsNumberWhileItsTasksMayRun() {
        Scenario web = withShopNetwork(1).scale(1).settle();
        Task task = web.newest(1);

        web.commit(Mutation.newBuilder().setLeaveNode("n1")).nodeDown("n1");
        assertThat(meshNumber(web, "n1")).isEqualTo(1);

        assertThat(meshNumber(web.observe(task, TaskState.TASK_STATE_SHUTDOWN), "n1")).isZero();
    }

    @Test
    void aShutOutNodeTakesAFreeNumberAfterItsLastTask() {
        Scenario web = askForLowerNumber(withShutOutNode(), "n8").nodeDown("n1").scale(7).settle();
        assertThat(List.of(meshNumber(web, "n1"), meshNumber(web, "n8"))).as("n1 is only down").containsExactly(1, 8);

        leave(web, "n2").availability("n8", Node.Availability.DRAIN);
        assertThat(meshNumber(web, "n8")).as("its task is still running").isEqualTo(8);

        assertThat(meshNumber(web.settleFor(30_000), "n8")).isEqualTo(2);
        assertThat(meshNumber(web.removeNode("n1"), "n8")).as("no longer shut out").isEqualTo(2);
    }

    @Test
    void aNodeIsRenumberedOnlyWhileItsAgentAsksAndHasNoContainers() {
        Scenario web = leave(withShutOutNode(), "n1");
        assertThat(meshNumber(web, "n8")).as("the agent has not asked").isEqualTo(8);

        Mutation.Builder containers = Mutation.newBuilder();
        containers.getSetNodeContainersBuilder().setNodeId("n8").getContainersBuilder().addContainersBuilder();
        assertThat(meshNumber(askForLowerNumber(web.commit(containers), "n8"), "n8")).as("a container").isEqualTo(8);

        containers.getSetNodeContainersBuilder().clearContainers();
        assertThat(meshNumber(web.nodeDown("n8").commit(containers), "n8")).as("down").isEqualTo(8);

        assertThat(meshNumber(askForLowerNumber(web, "n8"), "n8")).isEqualTo(1);
    }

    @Test
    void explainNotesANetworkThatKeepsAServiceFromNodes() {
        Scenario web = withShutOutNode().scale(1).settle();
        assertThat(explainAddresses(web)).as("the network is unused").isEmpty();

        assertThat(explainAddresses(web.attachNetworks("small").settleFor(30_000))).extracting(Explanation::getSummary)
                .containsExactly("network small has addresses for 7 nodes only, and none for n8");
        assertThat(explainAddresses(web.availability("n8", Node.Availability.DRAIN))).isEmpty();
    }

    @Test
    void explainNamesTheNetworkBeforeNodesThatAreDown() {
        Scenario web = withShutOutNode().attachNetworks("small");
        for (int i = 1; i <= 7; i++) {
            web.nodeDown("n" + i);
        }

        Explanation pending = explainAddresses(web.scale(1).advance(60_000)).getFirst();
        assertThat(pending.getSummary()).contains("): n8: network small has addresses for 7 nodes only;");
        assertThat(pending.getDetails(0)).isEqualTo("n8: network small has addresses for 7 nodes only");
        assertThat(pending.getCommand()).isEqualTo("mure node ls --filter status=down");

        assertThat(explainAddresses(web.removeNode("n1")).getFirst().getCommand())
                .isEqualTo("mure node update --availability drain n8");
        assertThat(askForLowerNumber(web, "n8").placement()).isEqualTo("1@n8");
        assertThat(addresses(web.newest(1))).containsExactly("10.90.0.10");
    }
}
