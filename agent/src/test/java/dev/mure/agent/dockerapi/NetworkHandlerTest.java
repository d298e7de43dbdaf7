package dev.mure.agent.dockerapi;

import static dev.mure.agent.dockerapi.ProxyFixture.NEVER;
import static dev.mure.agent.dockerapi.ProxyFixture.filters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.Timestamp;
import dev.mure.v1.Label;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.MeshNode;
import dev.mure.v1.Network;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests overlay networks through the Docker socket proxy. The engine has a bridge for the network {@code shop}, whose
 * cluster id is {@code s1d}.
 */
@Timeout(60)
class NetworkHandlerTest {

    private static final String BRIDGE_ID = "b".repeat(64);
    private static final String HOST_ID = "a".repeat(64);
    private static final String HOST = "{'Name':'host','Id':'" + HOST_ID + "','Driver':'host','Scope':'local'}";
    private static final String BRIDGE = "{'Name':'shop','Id':'" + BRIDGE_ID + "','Driver':'bridge','Scope':'local',"
            + "'Labels':{'mure.network':'s1d'},'Containers':{'c1':{'Name':'db'}}}";
    private static final Mesh MESH = Mesh.newBuilder()
            .addNetworks(network("s1d", "shop", true).addLabels(Label.newBuilder().setKey("team").setValue("a"))
                    .setCreatedAt(Timestamp.newBuilder().setSeconds(60).setNanos(120_000_000)))
            .addNetworks(network("p1d", "private", false))
            .addNodes(MeshNode.newBuilder().setNodeId("n1").setAddress("10.0.0.2:7373"))
            .build();

    @TempDir
    private Path directory;

    private ProxyFixture node;

    private static MeshNetwork.Builder network(String id, String name, boolean attachable) {
        return MeshNetwork.newBuilder().setId(id).setName(name)
                .setNetwork(Network.newBuilder().setSubnet("10.64.0.0/18").setAttachable(attachable));
    }

    @BeforeEach
    void start() throws IOException {
        node = new ProxyFixture(directory, ProxyFixture.NO_TIMEOUTS);
        node.engine.on("GET /networks", 200, "[" + HOST + "," + BRIDGE + ",{'Name':'old','Id':'o','Scope':'swarm'}]")
                .on("GET /networks/shop", 200, BRIDGE).on("GET /networks/" + BRIDGE_ID, 200, BRIDGE)
                .on("GET /networks/host", 200, HOST).echo("POST /containers/create");
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    @Test
    void managerListsAnOverlayNetworkOnce() throws IOException {
        node.manager().on("GET /networks", 200, "[{'Name':'shop','Id':'s1d'}]");
        assertThat(node.call("GET /networks")).endsWith("[" + HOST + ",{'Name':'shop','Id':'s1d'}]\n");
    }

    @Test
    void managerAddsTheContainersOfThisNode() throws IOException {
        node.manager().on("GET /networks/s1d", 200, "{'Name':'shop','Id':'s1d','Containers':null}");
        assertThat(node.call("GET /networks/" + BRIDGE_ID)).contains("'Id':'s1d','Containers':{'c1':{'Name':'db'}}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop", "s1d", "s1"})
    void workerDescribesAnOverlayNetworkLikeAManager(String reference) throws IOException {
        node.overlays.update(MESH);
        assertThat(node.call("GET /networks/" + reference)).contains(
                "'Name':'shop','Id':'s1d','Created':'1970-01-01T00:01:00.12Z','Scope':'swarm','Driver':'overlay'",
                "'Labels':{'team':'a'}", "'Containers':{'c1'", "'Peers':[{'Name':'n1','IP':'10.0.0.2'}]");
    }

    @Test
    void workerDescribesItsBridgesBeforeReceivingTheMesh() throws IOException {
        assertThat(node.call("GET /networks/s1d")).contains("'Scope':'swarm','Driver':'overlay'");
        assertThat(node.call("POST /containers/create", "{'HostConfig':{'NetworkMode':'s1d'}}"))
                .endsWith("{'HostConfig':{'NetworkMode':'shop'}}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {}                                | true
            {'driver':['overlay']}            | true
            {'driver':['bridge']}             | false
            {'scope':{'swarm':true}}          | true
            {'name':['^shop$','x']}           | true
            {'name':['^hop']}                 | false
            {'name':['(']}                    | false
            {'id':['s1']}                     | true
            {'label':['team=a']}              | true
            {'label':['team','mure.network']} | false
            {'type':['builtin']}              | false
            {'dangling':['true']}             | false
            """)
    void workerAppliesFiltersToTheClusterNetwork(String filters, boolean listed) throws IOException {
        node.overlays.update(MESH);
        String list = node.call("GET /networks" + filters(filters));
        assertThat(list).startsWith("HTTP/1.1 200 ").doesNotContain(BRIDGE_ID, "private");
        assertThat(list.contains("'Id':'s1d'")).isEqualTo(listed);
    }

    @Test
    void aLocalAndAnOverlayNetworkCannotGetTheSameName() throws IOException {
        node.overlays.update(MESH);
        node.engine.on("GET /networks/mine", 200, "{'Name':'mine','Id':'m','Scope':'local'}")
                .on("GET /networks/old", 200, "{'Name':'old','Id':'o','Scope':'swarm'}")
                .on("POST /networks/create", 201, "{}");
        node.manager().on("POST /networks/create", 201, "{'Id':'s1d'}");

        assertThat(node.call("POST /networks/create", "{'Name':'private'}")).startsWith("HTTP/1.1 409 ");
        assertThat(node.call("POST /networks/create", "{'Name':'mine','Driver':'overlay'}"))
                .startsWith("HTTP/1.1 409 ");
        assertThat(node.call("POST /networks/create",
                "{'Name':'mine','Driver':'overlay','Labels':{'com.docker.stack.namespace':'a'}}"))
                .startsWith("HTTP/1.1 201 ");
        assertThat(node.call("POST /networks/create", "{'Name':'other'}")).startsWith("HTTP/1.1 201 ");
        assertThat(node.call("POST /networks/create", "{'Name':'old','Driver':'overlay'}"))
                .as("of the engine's own swarm")
                .startsWith("HTTP/1.1 201 ");
    }

    @ParameterizedTest
    @CsvSource({"h2.lan:7373, ''", "'', ''", "[fd00::2]:7373, fd00::2", "010.0.0.2:7373, 10.0.0.2"})
    void aPeerHasAnIpAddressOrNone(String advertised, String shown) throws IOException {
        node.overlays.update(MESH.toBuilder().setNodes(0, MESH.getNodes(0).toBuilder().setAddress(advertised)).build());

        assertThat(node.call("GET /networks/shop")).contains("'Peers':[{'Name':'n1','IP':'" + shown + "'}]");
    }

    @Test
    void workerRemovesOnlyLocalNetworks() throws IOException {
        node.overlays.update(MESH);
        node.engine.on("DELETE /networks/host", 204, "");
        assertThat(node.call("DELETE /networks/host")).startsWith("HTTP/1.1 204 ");
        assertThat(node.call("DELETE /networks/shop")).contains("not a swarm manager");
        assertThat(node.call("DELETE /networks/s1d")).contains("not a swarm manager");
        assertThat(node.engine.requests()).filteredOn(request -> request.startsWith("DELETE")).hasSize(1);
    }

    @Test
    void containersAndEventsShowTheClusterNetworkId() throws IOException {
        String container = "{'Networks':{'shop':{'NetworkID':'%s'},'host':{'NetworkID':'" + HOST_ID + "'}}}";
        String event = "{'Type':'network','Action':'connect','Actor':{'ID':'%s','Attributes':{'type':'%s'}}}\n";
        node.engine.on("GET /containers/c1/json", 200, container.replace("%s", BRIDGE_ID))
                .on("GET /containers/json", 200, "[" + container.replace("%s", BRIDGE_ID) + "]")
                .on("GET /events", 200, event.formatted(BRIDGE_ID, "bridge"));
        assertThat(node.call("GET /containers/c1/json")).endsWith(container.replace("%s", "s1d"));
        assertThat(node.call("GET /containers/json" + filters("{'network':['s1d']}")))
                .contains(container.replace("%s", "s1d"));
        assertThat(node.engine.requests())
                .contains("GET /containers/json?filters={\"network\":{\"s1d\":true,\"" + BRIDGE_ID + "\":true}}");
        assertThat(node.call("GET /events")).contains(event.formatted("s1d", "overlay"));
    }

    @Test
    void containersAttachByTheClusterNetworkId() throws IOException {
        node.overlays.update(MESH);
        node.engine.echo("POST /networks/bridge-of-s1d/connect").echo("POST /networks/shop/disconnect");
        assertThat(node.call("POST /containers/create", "{'Env':['ä=<'],'HostConfig':{'NetworkMode':'s1d'},"
                + "'NetworkingConfig':{'EndpointsConfig':{'shop':{'NetworkID':'s1d'},'host':null}}}"))
                .endsWith("{'Env':['ä=<'],'HostConfig':{'NetworkMode':'bridge-of-s1d'},"
                        + "'NetworkingConfig':{'EndpointsConfig':{'bridge-of-s1d':{},'host':null}}}");
        assertThat(node.call("POST /networks/s1d/connect", "{'EndpointConfig':{'NetworkID':'s1d'}}"))
                .endsWith("{'EndpointConfig':{}}");
        assertThat(node.call("POST /networks/s1d/disconnect", "{}")).startsWith("HTTP/1.1 201 ");
    }

    @Test
    void rejectsANetworkThatIsNotAttachable() throws IOException {
        node.overlays.update(MESH);
        assertThat(node.call("POST /containers/create", "{'HostConfig':{'NetworkMode':'private'}}"))
                .startsWith("HTTP/1.1 403 ").contains("network private not manually attachable");
        assertThat(node.call("POST /networks/private/connect", "{}")).contains("not manually attachable");
    }

    @Test
    void waitsForANetworkThatWasJustCreatedElsewhere() throws IOException {
        node.overlays.update(MESH);
        String body = "{\"HostConfig\":{\"NetworkMode\":\"new\"}}";
        try (SocketChannel client = node.send("POST /containers/create HTTP/1.0\r\nContent-Length: " + body.length()
                + "\r\n\r\n" + body)) {
            await().atMost(Duration.ofSeconds(30)).until(() -> node.engine.requests().contains("GET /networks"));
            node.overlays.update(MESH.toBuilder().addNetworks(network("n1d", "new", true)).build());
            assertThat(ProxyFixture.readAll(client)).contains("bridge-of-n1d");
        }
    }

    @Test
    void forwardsAnUnknownNetworkToTheEngine(@TempDir Path otherDirectory) throws IOException {
        try (ProxyFixture noWaitNode =
                new ProxyFixture(otherDirectory, new ProxyTimeouts(NEVER, NEVER, NEVER, Duration.ZERO, NEVER))) {
            noWaitNode.engine.echo("POST /containers/create");
            String body = "{ 'HostConfig': {'NetworkMode':'typo'} }";
            assertThat(noWaitNode.call("POST /containers/create", body)).endsWith(body);
        }
    }

    @Test
    void servicesMayReferToTheHostNetworkByItsEngineId() throws IOException {
        node.manager().echo("POST /services/create");
        assertThat(node.call("POST /services/create",
                "{'TaskTemplate':{'Networks':[{'Target':'" + HOST_ID + "'},{'Target':'s1d'}]}}"))
                .endsWith("{'TaskTemplate':{'Networks':[{'Target':'host'},{'Target':'s1d'}]}}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'Binds':['/var/run/docker.sock:/x:ro','/a:/b']}           | {'Binds':['/own:/x:ro','/a:/b']}
            {'Mounts':[{'Type':'bind','Source':'/run/docker.sock'}]}   | {'Mounts':[{'Type':'bind','Source':'/own'}]}
            {'Mounts':[{'Type':'volume','Source':'/run/docker.sock'}]} |
            {'Binds':null}                                             |
            {'Binds':[1,null,{},'named:/x']}                           |
            """)
    void replacesDockerSocketMountsWithTheProxySocket(String hostConfig, String expected) {
        JsonObject container = new JsonObject();
        container.add("HostConfig", JsonParser.parseString(hostConfig));
        ContainerHandler.replaceSocketMounts(container, () -> Path.of("/own"));
        assertThat(container.get("HostConfig"))
                .isEqualTo(JsonParser.parseString(expected == null ? hostConfig : expected));
    }
}
