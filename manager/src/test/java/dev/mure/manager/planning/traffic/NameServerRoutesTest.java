package dev.mure.manager.planning.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.DnsConfig;
import dev.mure.v1.Route;
import dev.mure.v1.TaskNameServers;
import java.util.List;
import org.junit.jupiter.api.Test;

class NameServerRoutesTest {

    private final Scenario web = Scenario.nodes(2).joinMesh("n1").createNetwork("shop", "10.80.0.0/18");

    private Scenario useServers(String... servers) {
        return web.update(spec -> spec.setContainer(spec.getContainer().toBuilder()
                .setDns(DnsConfig.newBuilder().addAllNameservers(List.of(servers))))).settleFor(60_000);
    }

    private Route route() {
        return ServiceRoutes.of(web.state(), web.service().getId()).orElseThrow();
    }

    private TaskNameServers ofOnlyTarget(String server) {
        return TaskNameServers.newBuilder().addServers(server)
                .addTaskAddresses(route().getTargets(0).getAddresses(0).getAddress()).build();
    }

    @Test
    void followsTheTasksThroughUpdates() {
        web.create("v1", 0).attachNetworks("shop").settleFor(10_000).scale(1).settle();
        assertThat(route().getNameServersList()).isEmpty();

        for (String server : List.of("192.0.2.53", "192.0.2.54")) {
            useServers(server);
            assertThat(route().getNameServersList()).containsExactly(ofOnlyTarget(server));
        }

        useServers();
        assertThat(route().getNameServersList()).isEmpty();
    }

    @Test
    void keepsAReplacedTaskOfANodeThatIsDown() {
        web.create("v1", 0).attachNetworks("shop");
        useServers("192.0.2.53").scale(1).settle();
        TaskNameServers before = ofOnlyTarget("192.0.2.53");

        web.joinMesh("n2").nodeDown("n1").settleFor(60_000);

        assertThat(route().getTargets(0).getNodeId()).isEqualTo("n2");
        assertThat(route().getNameServers(0).getTaskAddressesList()).hasSize(2)
                .containsAll(before.getTaskAddressesList());
    }
}
