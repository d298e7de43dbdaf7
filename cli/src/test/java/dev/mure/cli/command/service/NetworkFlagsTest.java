package dev.mure.cli.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.features.FeatureLevel;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ListNetworksResponse;
import dev.mure.v1.ManagerStatus;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.NetworkView;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the network flags of a service, and how its networks are shown. */
class NetworkFlagsTest extends TestWithManager {

    private static final String DB = SampleViews.redis().getId();

    @BeforeEach
    void stubResponses() {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder()
                .addManagers(ManagerStatus.newBuilder().setLeader(true).setFeatureLevel(FeatureLevel.CURRENT)).build());
        manager.respond("CreateService", CreateServiceResponse.newBuilder().setId("s").build());
        manager.respond("UpdateService", UpdateServiceResponse.newBuilder()
                .setEffect(UpdateServiceResponse.Effect.SPEC_CHANGED).build());
        manager.respond("ListNetworks", ListNetworksResponse.newBuilder()
                .addNetworks(network("aa1", "shop", "10.64.0.9")).addNetworks(network("ab2", "back", "")).build());
    }

    private static NetworkView network(String id, String name, String virtualIp) {
        NetworkView.Builder view = NetworkView.newBuilder();
        view.getNetworkBuilder().setId(id).setName(name).getNetworkBuilder().setSubnet("10.64.0.0/18");
        view.addServicesBuilder().setId(DB).setVirtualIp(virtualIp);
        view.addServicesBuilder().setId("other").setVirtualIp("10.64.0.10");
        return view.build();
    }

    private void stubService(String... networks) {
        ServiceView.Builder service = SampleViews.redis().toBuilder();
        for (String network : networks) {
            service.getSpecBuilder().getTaskBuilder().addNetworksBuilder().setTarget(network);
        }
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(service).build());
    }

    private static String networks(ServiceSpec spec) {
        return spec.getTask().getNetworksList().stream().map(NetworkFlagsTest::format)
                .collect(Collectors.joining(" "));
    }

    private static String format(NetworkAttachment network) {
        return network.getTarget() + network.getAliasesList().stream().map(alias -> "," + alias)
                .collect(Collectors.joining());
    }

    private ServiceSpec create(String flags) throws IOException {
        assertThat(mure(("service create -d " + flags + " redis").split(" ")).exitCode()).isEqualTo(ExitCode.OK);
        return CreateServiceRequest.parseFrom(manager.bodies("CreateService").getLast()).getSpec();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--network shop | shop",
        "--network shop --network back | shop back",
        "--network name=shop,alias=www,alias=db | shop,db,www",
        "--network shop --network name=Shop,alias=db | Shop,db",
        "--network host | host"})
    void joinsNetworks(String flags, String networks) throws IOException {
        assertThat(networks(create(flags))).isEqualTo(networks);
    }

    @ParameterizedTest
    @ValueSource(strings = {"alias=db", "name=shop,alias=", "name=shop,db", "name=shop,driver-opt=a=b", "name=", ""})
    void rejectsAnInvalidNetworkValue(String network) {
        CliRun run = mure("service", "create", "--network", network, "redis");
        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).isEqualTo("mure: invalid value \"" + network + "\" for --network: expected the name of a"
                + " network, or name=NETWORK,alias=NAME; see 'mure service create --help'\n");
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void setsTheEndpointMode() throws IOException {
        assertThat(create("--endpoint-mode dnsrr").getEndpoint().getMode()).isEqualTo(EndpointSpec.Mode.DNSRR);
        assertThat(create("--endpoint-mode vip").hasEndpoint()).isFalse();
        assertThat(mure("service", "create", "--endpoint-mode", "x", "redis").err())
                .startsWith("mure: invalid value \"x\" for --endpoint-mode: expected vip or dnsrr;");
    }

    @Test
    void setsTheDrainPeriod() throws IOException {
        assertThat(create("--drain-period 1m30s").getEndpoint())
                .isEqualTo(EndpointSpec.newBuilder().setDrainPeriod(SampleViews.seconds(90)).build());
        assertThat(create("--drain-period 0s").getEndpoint().hasDrainPeriod()).isTrue();
    }

    @Test
    void sendsAZeroShutdownDelayBecauseItOverridesTheDefault() throws IOException {
        assertThat(create("--shutdown-delay 45s").getEndpoint())
                .isEqualTo(EndpointSpec.newBuilder().setShutdownDelay(SampleViews.seconds(45)).build());
        assertThat(create("--shutdown-delay 0").getEndpoint())
                .isEqualTo(EndpointSpec.newBuilder().setShutdownDelay(SampleViews.seconds(0)).build());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--network-add new | aa1 ab2 new",
        "--network-rm shop | ab2",
        "--network-rm SHOP --network-add shop | aa1 ab2",
        "--network-rm ab | aa1",
        "--network-rm aa1 --network-rm back | ''",
        "--network-add name=back,alias=db | aa1 ab2,db"})
    void matchesStoredNetworksByNameOrId(String flags, String networks) throws IOException {
        stubService("aa1", "ab2");
        assertThat(mure(("service update -d --force " + flags + " redis").split(" ")))
                .isEqualTo(new CliRun(ExitCode.OK, "redis\n", ""));
        assertThat(networks(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getSpec()))
                .isEqualTo(networks);
    }

    @Test
    void sendsNothingIfNothingChanges() {
        stubService("aa1", "ab2");
        assertThat(mure("service", "update", "-d", "--network-add", "shop", "--network-rm", "none", "redis"))
                .isEqualTo(new CliRun(ExitCode.OK, "redis\n",
                        "mure: --network-rm none removes nothing: there is only back, shop\n"));
        assertThat(manager.bodies("UpdateService")).isEmpty();
    }

    @Test
    void showsNetworksLikeDocker() {
        stubService("aa1", "ab2");
        assertThat(mure("service", "inspect", "--pretty", "redis").out())
                .contains("\nNetworks: shop back \nEndpoint Mode:\tvip\n");
        assertThat(mure("service", "inspect", "--format",
                "{{json .Spec.TaskTemplate.Networks}} {{json .Endpoint}}", "redis").out())
                .isEqualTo("[{\"Target\":\"aa1\"},{\"Target\":\"ab2\"}] {\"Spec\":{\"Mode\":\"vip\"},"
                        + "\"VirtualIPs\":[{\"NetworkID\":\"aa1\",\"Addr\":\"10.64.0.9/18\"}]}\n");
    }

    @Test
    void listsNetworksOnlyIfTheServiceHasAny() {
        stubService();
        assertThat(List.of(mure("service", "inspect", "redis").exitCode(),
                mure("service", "update", "-d", "--network-add", "shop", "redis").exitCode()))
                .containsOnly(ExitCode.OK);
        assertThat(manager.bodies("ListNetworks")).isEmpty();
    }
}
