package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.object.RemoveNetwork;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Network;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackSpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the capacity and the removal of a stack's networks. */
class StackNetworksTest {

    private static final String NETWORK = "shop_default";

    private final StackScenario shop = new StackScenario();

    @BeforeEach
    void joinNodesToMesh() {
        shop.cluster.joinMesh("n1").joinMesh("n2");
    }

    private static StackSpec stack(int services, Network.Builder network) {
        StackSpec.Builder stack = StackSpec.newBuilder().setName("shop");
        stack.addNetworksBuilder().setName(NETWORK).setNetwork(network);
        for (int i = 1; i <= services; i++) {
            ServiceSpec.Builder spec = SpecSamples.redis("shop_s" + i, "v1").toBuilder();
            spec.getTaskBuilder().addNetworksBuilder().setTarget(NETWORK).addAliases("s" + i);
            stack.addServicesBuilder().setSpec(spec);
        }
        return stack.build();
    }

    private NamedObject network() {
        return shop.state().objectNamed(KindCase.NETWORK, NETWORK).orElseThrow();
    }

    private void deploy(int services, Network.Builder network) throws RejectedException {
        assertThat(shop.deploy(false, stack(services, network)).getWarningsList()).isEmpty();
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void threeHundredServicesEachGetAVirtualIp() throws RejectedException {
        StackSpec.Builder stack = stack(300, Network.newBuilder()).toBuilder();
        // Two nodes do not have enough addresses for 300 tasks.
        stack.getServicesBuilderList().subList(10, 300)
                .forEach(service -> service.getSpecBuilder().getReplicatedBuilder().setReplicas(0));

        assertThat(shop.deploy(false, stack.build()).getWarningsList()).isEmpty();

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.state().services().stream().flatMap(service -> service.getVirtualIpsList().stream()))
                .hasSize(300).doesNotHaveDuplicates();
    }

    @Test
    void anAttachableNetworkSupports250TasksPerNode() throws RejectedException {
        StackSpec.Builder stack = stack(1, Network.newBuilder().setAttachable(true)).toBuilder();
        stack.getServicesBuilder(0).getSpecBuilder().getReplicatedBuilder().setReplicas(500);

        shop.deploy(false, stack.build());

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.state().tasksOfService(shop.storedService("s1").getId()).stream()
                .flatMap(task -> task.getAddressesList().stream())).hasSize(500).doesNotHaveDuplicates();
    }

    /**
     * Removes the service and then the network while the tasks are still stopping, as the Docker CLI does. Returns the
     * network's id.
     */
    private String removeServiceThenNetwork() throws RejectedException {
        String id = network().getId();
        shop.decide(new RemoveService("shop_s1"));
        shop.decide(new RemoveNetwork(NETWORK));
        assertThat(shop.state().object(id)).as("kept for the task").isPresent();
        assertThat(shop.state().objectNamed(KindCase.NETWORK, NETWORK)).isEmpty();
        return id;
    }

    @Test
    void aRemovedNetworkIsDeletedAfterItsLastTaskStops() throws RejectedException {
        deploy(1, Network.newBuilder());

        String id = removeServiceThenNetwork();

        assertThat(shop.advance(10).state().object(id)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "10.80.0.0/20"})
    void anImmediateRedeployReusesTheNetwork(String subnet) throws RejectedException {
        deploy(1, Network.newBuilder().setSubnet(subnet));
        String id = removeServiceThenNetwork();

        deploy(1, Network.newBuilder().setSubnet(subnet));

        assertThat(shop.advance(10).state().objects(KindCase.NETWORK)).containsExactly(network());
        assertThat(network().getId()).isEqualTo(id);
    }

    @Test
    void aRedeployWithDifferentSettingsCreatesANewNetwork() throws RejectedException {
        deploy(1, Network.newBuilder());
        String id = removeServiceThenNetwork();
        assertThatThrownBy(() -> deploy(1, Network.newBuilder().setInternal(true).setSubnet("10.64.0.0/20")))
                .hasMessageEndingWith("of network shop_default, which is removed once its last task has stopped");

        deploy(1, Network.newBuilder().setInternal(true));

        assertThat(shop.advance(10).state().objects(KindCase.NETWORK)).containsExactly(network());
        assertThat(network().getId()).isNotEqualTo(id);
    }
}
