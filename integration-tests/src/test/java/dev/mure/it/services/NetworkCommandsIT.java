package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the network commands from creation to removal. Tasks are plain processes, so no node joins the mesh. */
@Tag("long")
@Tag("networks")
class NetworkCommandsIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(1, 1));

    private final MureCli mure = SHARED.get().cli();

    private String inspect(String service, String template) {
        return mure.run("service", "inspect", service, "--format", template).succeeded().strip();
    }

    @Test
    void attachesAndDetachesAService() {
        String shop = mure.run("network", "create", "-d", "overlay", "--attachable", "shop").succeeded().strip();
        String back = mure.run("network", "create", "--subnet", "10.80.0.0/24", "back").succeeded().strip();
        mure.run("service", "create", "-d", "--name", "db", "--network", "name=shop,alias=sql", "redis:3.0.6")
                .succeeded();
        assertThat(inspect("db", "{{json .Spec.TaskTemplate.Networks}}"))
                .isEqualTo("[{\"Target\":\"" + shop + "\",\"Aliases\":[\"sql\"]}]");
        assertThat(inspect("db", "{{json .Endpoint.VirtualIPs}}"))
                .matches("\\[\\{\"NetworkID\":\"" + shop + "\",\"Addr\":\"10\\.64\\.[0-9]+\\.[0-9]+/16\"}]");
        assertThat(mure.run("network", "inspect", "-v", "-f", "{{json .Services}}", "shop").succeeded())
                .startsWith("{\"db\":{\"VIP\":\"10.64.");

        CliResult inUse = mure.run("network", "rm", "shop");
        assertThat(inUse.exitCode()).isEqualTo(1);
        assertThat(inUse.err()).isEqualTo("mure: shop is used by service db\n");

        mure.run("service", "update", "-d", "--network-rm", "SHOP", "--network-add", "back", "--endpoint-mode", "dnsrr",
                "db").succeeded();
        assertThat(inspect("db", "{{json .Spec.TaskTemplate.Networks}} {{.Spec.EndpointSpec.Mode}}"))
                .isEqualTo("[{\"Target\":\"" + back + "\"}] dnsrr");
        assertThat(mure.run("service", "inspect", "--pretty", "db").succeeded())
                .contains("\nNetworks: back \nEndpoint Mode:\tdnsrr\n");

        mure.run("service", "rm", "db").succeeded();
        await("its tasks are gone").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> mure.run("network", "rm", back).out().equals(back + "\n"));
        assertThat(mure.run("network", "ls", "--format", "{{.Name}}").succeeded()).isEqualTo("shop\n");
    }
}
