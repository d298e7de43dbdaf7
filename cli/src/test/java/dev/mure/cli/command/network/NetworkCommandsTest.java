package dev.mure.cli.command.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateNetworkResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.Label;
import dev.mure.v1.ListNetworksResponse;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkService;
import dev.mure.v1.NetworkTask;
import dev.mure.v1.NetworkView;
import dev.mure.v1.RemoveNetworkResponse;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NetworkCommandsTest extends TestWithManager {

    /** The CLI queries the status before each change, because an older leader does not support networks. */
    @BeforeEach
    void stubCurrentLeader() {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
    }

    private static Label label(String key, String value) {
        return Label.newBuilder().setKey(key).setValue(value).build();
    }

    private static NetworkView.Builder network(String id, String name, String subnet) {
        NetworkView.Builder view = NetworkView.newBuilder();
        view.getNetworkBuilder().setId(id).setName(name).getNetworkBuilder().setSubnet(subnet);
        view.getNetworkBuilder().getMetaBuilder().getCreatedAtBuilder().setSeconds(1_700_000_000);
        return view;
    }

    private static NetworkView shop() {
        NetworkView.Builder shop = network("tne94swvvgkipkpyw58sdesz9", "shop10", "10.64.0.0/18");
        shop.getNetworkBuilder().addLabels(label("for", "all")).getNetworkBuilder().setAttachable(true)
                .addOptions(label("encrypted", ""));
        return shop.addServices(NetworkService.newBuilder().setId("s1").setName("db").setVirtualIp("10.64.0.1")
                .addTasks(NetworkTask.newBuilder().setId("t1").setSlot(1).setAddress("10.64.0.130").setNodeName("h1")))
                .build();
    }

    private void stubList() {
        manager.respond("ListNetworks", ListNetworksResponse.newBuilder().addNetworks(shop())
                .addNetworks(network("77k9vpbsrgntf8tjz0zvhr1yc", "shop2", "10.64.64.0/18")).build());
    }

    @Test
    void listsLikeDocker() {
        stubList();
        assertThat(mure("network", "ls")).isEqualTo(new CliRun(ExitCode.OK, """
                NETWORK ID     NAME      DRIVER    SCOPE
                77k9vpbsrgnt   shop2     overlay   swarm
                tne94swvvgki   shop10    overlay   swarm
                """, ""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"-q | 77k9vpbsrgnt,tne94swvvgki", "-q -f dangling=true | 77k9vpbsrgnt",
        "-q --no-trunc -f name=10 | tne94swvvgkipkpyw58sdesz9", "-q -f driver=bridge | ''", "-q -f scope=local | ''",
        "-q -f label=for=all | tne94swvvgki", "-q -f id=tne9 -f type=custom | tne94swvvgki",
        "--format {{.Name}}={{.Subnet}} -f label=for | shop10=10.64.0.0/18"})
    void appliesFiltersAndFormats(String flags, String lines) {
        stubList();
        assertThat(mure(("network ls " + flags).split(" ")).out().strip().replace("\n", ",")).isEqualTo(lines);
    }

    @Test
    void inspectsLikeDocker() {
        manager.respond("ListNetworks", ListNetworksResponse.newBuilder().addNetworks(shop()).build());
        assertThat(mure("network", "inspect", "shop10")).isEqualTo(new CliRun(ExitCode.OK, """
                [
                    {
                        "Name": "shop10",
                        "Id": "tne94swvvgkipkpyw58sdesz9",
                        "Created": "2023-11-14T22:13:20Z",
                        "Scope": "swarm",
                        "Driver": "overlay",
                        "EnableIPv4": true,
                        "EnableIPv6": false,
                        "IPAM": {
                            "Driver": "default",
                            "Options": null,
                            "Config": [
                                {
                                    "Subnet": "10.64.0.0/18"
                                }
                            ]
                        },
                        "Internal": false,
                        "Attachable": true,
                        "Ingress": false,
                        "ConfigFrom": {
                            "Network": ""
                        },
                        "ConfigOnly": false,
                        "Containers": null,
                        "Options": {
                            "encrypted": ""
                        },
                        "Labels": {
                            "for": "all"
                        }
                    }
                ]
                """, ""));
        assertThat(mure("network", "inspect", "-v", "--format", "{{json .Services}}", "shop10").out())
                .isEqualTo("{\"db\":{\"VIP\":\"10.64.0.1\",\"Tasks\":[{\"Name\":\"db.1.t1\","
                        + "\"EndpointIP\":\"10.64.0.130\",\"Info\":{\"Host\":\"h1\"}}]}}\n");
    }

    @Test
    void reportsAMissingNetwork() {
        manager.reject("ListNetworks", 404, "not_found", "network x not found");
        assertThat(mure("network", "inspect", "x"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "[]\n", "mure: no such network: x\n"));
        manager.reject("RemoveNetwork", 404, "not_found", "network x not found");
        assertThat(mure("network", "rm", "x"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: network x not found\n"));
        assertThat(mure("network", "rm", "-f", "x")).isEqualTo(new CliRun(ExitCode.OK, "", ""));
    }

    @Test
    void removeContinuesAfterAFailure() {
        manager.reject("RemoveNetwork", 400, "failed_precondition", "web is used by service api");
        manager.respond("RemoveNetwork", RemoveNetworkResponse.getDefaultInstance());
        assertThat(mure("network", "rm", "web", "shop"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "shop\n", "mure: web is used by service api\n"));
    }

    private CreateNetworkRequest create(String flags) throws IOException {
        manager.respond("CreateNetwork", CreateNetworkResponse.newBuilder().setId("n1").build());
        assertThat(mure(("network create " + flags).split(" "))).isEqualTo(new CliRun(ExitCode.OK, "n1\n", ""));
        return CreateNetworkRequest.parseFrom(manager.bodies("CreateNetwork").getLast()).toBuilder().clearRequest()
                .build();
    }

    @Test
    void createsANetwork() throws IOException {
        assertThat(create("shop")).isEqualTo(CreateNetworkRequest.newBuilder().setName("shop")
                .setNetwork(Network.getDefaultInstance()).build());
        assertThat(create("--subnet 10.80.0.0/16 --internal --attachable --label b=2 --label a -d overlay"
                + " -o encrypted shop")).isEqualTo(
                        CreateNetworkRequest.newBuilder().setName("shop").addLabels(label("a", ""))
                                .addLabels(label("b", "2")).setNetwork(Network.newBuilder().setSubnet("10.80.0.0/16")
                                        .setInternal(true).setAttachable(true).addOptions(label("encrypted", "")))
                                .build());
    }

    @Test
    void printsTheManagersWarnings() {
        manager.respond("CreateNetwork",
                CreateNetworkResponse.newBuilder().setId("n1").addWarnings("take care").build());
        assertThat(mure("network", "create", "-o", "x=1", "shop"))
                .isEqualTo(new CliRun(ExitCode.OK, "n1\n", "mure: take care\n"));
    }

    @Test
    void acceptsDockerDefaults() throws IOException {
        assertThat(create("--driver bridge --ipv4 --ipv6=false --ingress=false --config-only=false --scope swarm"
                + " --ipam-driver default shop")).isEqualTo(create("shop"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "-d macvlan shop | --driver macvlan is not supported: use overlay",
        "--ipv6 shop | --ipv6 is not supported: networks have IPv4 addresses only",
        "--ipv4=false shop | --ipv4 false is not supported: networks have IPv4 addresses only",
        "--ingress shop | --ingress is not supported: published ports need no network",
        "--config-only shop | --config-only is not supported: each network has its own configuration",
        "--scope local shop | --scope local is not supported: networks span all nodes",
        "--gateway 10.0.0.1 shop | --gateway 10.0.0.1 is not supported: each node allocates addresses from its own"
                + " part of the subnet; use --subnet",
        "--subnet 10.1.0.0/16 --subnet 10.2.0.0/16 shop | --subnet 10.2.0.0/16: a network can have only one subnet",
        "--subnet 10.1.0.0/16 | missing argument: NETWORK"})
    void rejectsUnsupportedOptionsInOneLine(String arguments, String message) {
        assertThat(mure(("network create " + arguments).split(" "))).isEqualTo(
                new CliRun(ExitCode.WRONG_USAGE, "", "mure: " + message + "; see 'mure network create --help'\n"));
        assertThat(manager.requests()).isEmpty();
    }
}
