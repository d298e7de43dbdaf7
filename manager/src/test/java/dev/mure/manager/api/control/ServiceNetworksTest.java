package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.docker.StackLabel;
import dev.mure.features.RuntimeOptions;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.object.CreateNetwork;
import dev.mure.manager.operations.object.RemoveNetwork;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Cluster;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.DesiredState;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mutation;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateServiceRequest;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the networks that services can attach to, and their aliases in those networks. */
class ServiceNetworksTest {

    private final FakeState state = new FakeState();

    @BeforeEach
    void setUp() throws RejectedException {
        state.apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")).build());
        for (String name : List.of("shop", "back")) {
            decide(new CreateNetwork("id-of-" + name, CreateNetworkRequest.newBuilder().setName(name).build()));
        }
    }

    private <R> R decide(Decision<R> decision) throws RejectedException {
        var result = decision.decide(state.current(), state.current().clockMillis());
        state.apply(result.mutations().toArray(Mutation[]::new));
        return result.response();
    }

    /** @param networks {@code NAME[,ALIAS…]} */
    private static ServiceSpec spec(String name, String... networks) {
        ServiceSpec.Builder spec = SpecSamples.redis(name, "redis:3.0.6").toBuilder();
        for (String network : networks) {
            List<String> fields = List.of(network.split(",", -1));
            spec.getTaskBuilder().addNetworks(NetworkAttachment.newBuilder().setTarget(fields.getFirst())
                    .addAllAliases(fields.subList(1, fields.size())));
        }
        return spec.build();
    }

    private List<String> create(ServiceSpec spec) throws RejectedException {
        return decide(new CreateService("id-of-" + spec.getName(), spec, new RequestLogin(Optional.empty()),
                ResolvedImage.NONE)).getWarningsList();
    }

    private void update(String name, String... networks) throws RejectedException {
        decide(new UpdateService(UpdateServiceRequest.newBuilder().setService(name)
                .setSpecVersion(service(name).getSpecVersion()).setSpec(spec(name, networks)).build(),
                ResolvedImage.NONE));
    }

    private Service service(String name) {
        return state.current().serviceByName(name).orElseThrow();
    }

    private List<NetworkAttachment> networks(String name) {
        return state.current().currentRevision(service(name)).orElseThrow().getTask().getNetworksList();
    }

    private void assertRejected(Decision<?> decision, String message) {
        assertThatExceptionOfType(RejectedException.class).isThrownBy(() -> decide(decision)).withMessage(message);
    }

    @Test
    void builtInNetworksNeedNoObjectButRequireANewerAgent() throws Exception {
        create(spec("batch", "none"));
        create(spec("plain", "bridge", "shop"));

        assertThat(networks("batch")).map(NetworkAttachment::getTarget).containsExactly("none");
        assertThat(networks("plain")).map(NetworkAttachment::getTarget).containsExactly("bridge", "id-of-shop");
        assertThat(RuntimeOptions.usedBy(spec("batch", "none").getTask())).contains(RuntimeOptions.NO_NETWORK);
    }

    @Test
    void storesNetworksAsSortedIds() throws Exception {
        create(spec("web", "Shop,www,api", "back"));
        assertThat(networks("web")).containsExactly(
                NetworkAttachment.newBuilder().setTarget("id-of-back").build(),
                NetworkAttachment.newBuilder().setTarget("id-of-shop").addAliases("api").addAliases("www").build());
        update("web", "id-of-back", "id-of-shop,www,api");
        assertThat(service("web").getRevision()).as("the same").isEqualTo(1);
        create(spec("proxy", "host"));
        assertThat(networks("proxy")).extracting(NetworkAttachment::getTarget).containsExactly("host");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "nowhere|network nowhere not found: 'mure network ls' lists the existing ones",
        "shop host|network host: tasks in the host network can't join other networks: leave the others out"})
    void rejectsInvalidInputInOneLine(String networks, String message) throws Exception {
        assertRejected(new CreateService("id", spec("web", networks.split(" ", -1)), new RequestLogin(Optional.empty()),
                ResolvedImage.NONE), message);
    }

    @Test
    void warnsAboutAnAliasThatIsAnotherServicesName() throws Exception {
        create(spec("db", "shop,new"));

        assertThat(create(spec("web", "back", "shop,DB"))).containsExactly(
                "alias db is also the name of service db in network shop: callers reach either: use another alias");
        assertThat(create(spec("new", "shop"))).containsExactly(
                "new is also an alias of service db in network shop: callers reach either: use another name");
    }

    @Test
    void joinsANetworkThatIsGivenTwiceOnce() throws Exception {
        create(spec("web", "shop,a", "id-of-shop,b"));

        assertThat(networks("web")).containsExactly(
                NetworkAttachment.newBuilder().setTarget("id-of-shop").addAliases("a").addAliases("b").build());
    }

    @Test
    void ingressPortRequiresAVirtualIp() throws Exception {
        EndpointSpec dnsrr = EndpointSpec.newBuilder().setMode(EndpointSpec.Mode.DNSRR).build();
        assertRejected(new CreateService("id", spec("web", "shop").toBuilder().setEndpoint(dnsrr.toBuilder()
                .addPorts(IngressPort.newBuilder().setPublishedPort(8080).setTargetPort(80))).build(),
                new RequestLogin(Optional.empty()), ResolvedImage.NONE),
                "port 8080: ingress needs a virtual IP; use --endpoint-mode vip or mode=host");
        create(spec("web", "shop").toBuilder().setEndpoint(dnsrr).build());
        assertThat(service("web").getEndpoint()).isEqualTo(dnsrr);
        create(spec("api", "shop").toBuilder()
                .setEndpoint(EndpointSpec.newBuilder().setMode(EndpointSpec.Mode.VIP)).build());
        assertThat(service("api").hasEndpoint()).as("the default").isFalse();
    }

    @Test
    void rejectsAServiceWhenTheVirtualIpsAreExhausted() throws Exception {
        decide(new CreateNetwork("small", CreateNetworkRequest.newBuilder().setName("small")
                .setNetwork(Network.newBuilder().setSubnet("10.5.0.0/26")).build()));
        for (int i = 1; i <= 6; i++) {
            create(spec("s" + i, "small"));
        }
        ServiceSpec next = spec("s7", "small");
        assertRejected(new CreateService("id", next, new RequestLogin(Optional.empty()), ResolvedImage.NONE),
                "network small has virtual IPs for 6 services, and all are in use: use the endpoint mode dnsrr, or"
                        + " another network");
        update("s6", "small,more");
        create(next.toBuilder().setEndpoint(EndpointSpec.newBuilder().setMode(EndpointSpec.Mode.DNSRR)).build());
    }

    @Test
    void rejectsRemovingANetworkThatIsInUse() throws Exception {
        create(spec("web", "shop"));
        create(spec("api", "shop", "back"));
        assertRejected(new RemoveNetwork("shop"), "shop is used by services api, web");
        assertRejected(new RemoveNetwork("back"), "back is used by service api");
        state.apply(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId("t").setServiceId("id-of-api")
                .setSlot(1).setRevision(1)
                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING))).build());
        update("api", "shop");
        assertRejected(new RemoveNetwork("back"), "back is used by service api");
        decide(new RemoveService("api"));
        state.apply(Mutation.newBuilder().setRemoveTask("t").build());
        decide(new RemoveNetwork("back"));
        assertThat(state.current().object("id-of-back")).isEmpty();
    }

    @Test
    void rejectsARollbackToARemovedNetwork() throws Exception {
        create(spec("web", "back"));
        state.apply(Mutation.newBuilder().setPutRevision(state.current().revision("id-of-web", 1).orElseThrow()
                .toBuilder().setStable(true)).build());
        update("web", "shop");
        assertThat(new RollbackTargets(state.current(), service("web")).target()).isPresent();
        decide(new RemoveNetwork("back"));
        assertThat(new RollbackTargets(state.current(), service("web")).target()).isEmpty();
        assertRejected(
                new RollbackService(RollbackServiceRequest.newBuilder().setService("web").setToRevision(1).build()),
                "revision 1 of service web can't run any more: its network with id id-of-back was removed");
    }

    private static ServiceSpec inStack(String stack, String name, String... networks) {
        return spec(stack + "_" + name, networks).toBuilder().addAllLabels(StackLabel.withStack(List.of(), stack))
                .build();
    }

    @Test
    void warnsAboutAnAliasUsedOutsideTheStack() throws Exception {
        assertThat(create(inStack("prod", "db", "shop,db"))).isEmpty();
        assertThat(create(inStack("prod", "replica", "shop,db"))).as("shared within the stack").isEmpty();
        assertThat(create(inStack("stage", "db", "back,db"))).as("in another network").isEmpty();
        assertThat(create(inStack("test", "db", "shop,DB"))).containsExactly("alias DB is taken in network shop by"
                + " prod_db and 1 more: callers reach any of them unless their own stack has one: call this service"
                + " test_db");

        create(spec("cache"));
        assertThat(decide(new UpdateService(UpdateServiceRequest.newBuilder().setService("cache")
                .setSpecVersion(service("cache").getSpecVersion()).setSpec(spec("cache", "back,db")).build(),
                ResolvedImage.NONE)).getWarningsList()).singleElement().asString()
                .startsWith("alias db is taken in network back by stage_db:");
    }
}
