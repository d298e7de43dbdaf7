package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.ImageFound;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.Revision;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the Docker API with requests as real Docker clients send them. */
class DockerApiHandlerTest extends HttpServerFixture {

    /** A service spec as {@code docker stack deploy} sends it. */
    private static final String WEB =
            """
            {"Name":"web","Labels":{"b":"2","a":"1"},"TaskTemplate":{"ContainerSpec":{"Image":"web:1","Env":["A=b"],
              "Privileges":{"CredentialSpec":null,"SELinuxContext":null,"NoNewPrivileges":false},"DNSConfig":{}},
              "Placement":{"Platforms":[{"Architecture":"amd64","OS":"linux"}]},"ForceUpdate":0,"Runtime":"container"},
             "Mode":{"replicated":{"Replicas":2}},"UpdateConfig":{"Parallelism":1,"Order":"","Delay":10000000000},
             "EndpointSpec":{"Ports":[{"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"ingress"}]}}""";

    @Test
    void storesPlatforms() throws IOException {

        RawHttp.FullResponse created = send("POST", "/services/create",
                "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"web:1\"},"
                        + "\"Placement\":{\"Platforms\":[{\"Architecture\":\"amd64\",\"OS\":\"linux\"}]}}}");

        assertThat(created.status()).as(created.text()).isEqualTo(201);
        assertThat(revision().getTask().getPlacement().getPlatformsList()).hasSize(1);
    }

    @Test
    void aNodeHasThePluginListThatPortainerRequires() throws IOException {
        assertThat(get("/nodes/m1").getAsJsonObject().getAsJsonObject("Description").getAsJsonObject("Engine")
                .get("Plugins").toString()).isEqualTo("[]");
    }

    @Test
    void reportsItsApiVersions() throws IOException {
        RawHttp.FullResponse ping = send("GET", "/_ping", "");
        assertThat(ping.text()).isEqualTo("OK");
        assertThat(ping.headers()).containsEntry("api-version", "1.57").containsEntry("swarm", "active/manager");
        assertThat(get("/version").getAsJsonObject().get("MinAPIVersion").getAsString()).isEqualTo("1.24");
    }

    @Test
    void createsInspectsUpdatesAndRemovesAService() throws IOException {
        RawHttp.FullResponse created = send("POST", "/v1.41/services/create", WEB);
        assertThat(created.status()).as(created.text()).isEqualTo(201);
        String id = JsonParser.parseString(created.text()).getAsJsonObject().get("ID").getAsString();

        JsonArray listed = get("/v1.41/services?status=true&filters=%7B%22label%22%3A%7B%22a%3D1%22%3Atrue%7D%7D")
                .getAsJsonArray();
        assertThat(listed).hasSize(1);
        assertThat(listed.get(0).getAsJsonObject().getAsJsonObject("ServiceStatus").get("DesiredTasks").getAsInt())
                .isEqualTo(2);

        JsonObject service = get("/v1.41/services/web").getAsJsonObject();
        assertThat(service.get("ID").getAsString()).isEqualTo(id);
        JsonObject spec = service.getAsJsonObject("Spec");
        assertThat(spec.getAsJsonObject("Mode").toString()).isEqualTo("{\"Replicated\":{\"Replicas\":2}}");
        assertThat(spec.getAsJsonObject("EndpointSpec").getAsJsonArray("Ports").toString()).isEqualTo(
                "[{\"Protocol\":\"tcp\",\"TargetPort\":80,\"PublishedPort\":8080,\"PublishMode\":\"ingress\"}]");

        spec.getAsJsonObject("Labels").addProperty("c", "3");
        String version = service.getAsJsonObject("Version").get("Index").getAsString();
        assertThat(send("POST", "/services/web/update?version=" + version, spec.toString()).status()).isEqualTo(200);
        assertThat(get("/services/web").getAsJsonObject().getAsJsonObject("Spec").getAsJsonObject("Labels").keySet())
                .containsExactly("a", "b", "c");
        assertThat(get("/services/web").getAsJsonObject().get("Revision").getAsInt()).as("no task is replaced")
                .isEqualTo(1);

        RawHttp.FullResponse staleUpdate = send("POST", "/services/web/update?version=" + version, spec.toString());
        assertThat(staleUpdate.status()).isEqualTo(500);
        assertThat(staleUpdate.text())
                .startsWith("{\"message\":\"rpc error: code = Unknown desc = update out of sequence");

        assertThat(send("DELETE", "/services/" + id, "").status()).isEqualTo(200);
        assertThat(get("/services").getAsJsonArray()).isEmpty();
    }

    /**
     * Adds a node whose engine resolves {@code host:5000/team/web:1} to the given digest. An empty digest makes the
     * registry unreachable.
     */
    private void stubRegistry(String digest) {
        manager.state.apply(
                Mutation.newBuilder()
                        .setPutNode(PutNode.newBuilder().setId("n1").setName("n1")
                                .setAvailability(Node.Availability.ACTIVE))
                        .build(),
                Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder().setNodeId("n1").setSessionId("s1")
                                .setManagerId("m1")
                                .setDescription(NodeDescription.newBuilder().setRuntime("docker")
                                        .setFeatureLevel(FeatureLevel.CURRENT)))
                        .build(),
                Mutation.newBuilder()
                        .setSetNodeState(
                                SetNodeState.newBuilder().setNodeId("n1").setState(NodeState.NODE_STATE_READY))
                        .build());
        manager.agents = (_, query, _) -> digest.isEmpty()
                ? AgentResponse.newBuilder().setError("connection refused").build()
                : AgentResponse.newBuilder()
                        .setImageFound(ImageFound.newBuilder().setDigest(
                                query.getLookUpImage().getImage().equals("host:5000/team/web:1") ? digest : ""))
                        .build();
    }

    /** Updates the image as a Docker client does: reads the spec, modifies it and posts it back. */
    private void updateTo(String image) throws IOException {
        JsonObject service = get("/services/web").getAsJsonObject();
        JsonObject spec = service.getAsJsonObject("Spec");
        spec.getAsJsonObject("TaskTemplate").getAsJsonObject("ContainerSpec").addProperty("Image", image);
        RawHttp.FullResponse response = send("POST", "/services/web/update?version="
                + service.getAsJsonObject("Version").get("Index").getAsString(), spec.toString());
        assertThat(response.text()).isEqualTo("{\"Warnings\":[]}\n");
    }

    private Revision revision() {
        ClusterState state = manager.state.current();
        return state.currentRevision(state.serviceByName("web").orElseThrow()).orElseThrow();
    }

    @Test
    void resolvesATagAndPinsTheDigestInTheRevision() throws IOException {
        String first = "sha256:" + "a".repeat(64);
        stubRegistry(first);
        assertThat(get("/distribution/host:5000/team/web:1/json").toString())
                .isEqualTo("{\"Descriptor\":{\"digest\":\"" + first + "\"},\"Platforms\":[]}");
        assertThat(get("/distribution/local:1/json").toString()).as("the image is not from a registry").isEqualTo("{}");

        String image = "host:5000/team/web:1";
        assertThat(send("POST", "/services/create", WEB.replace("web:1", image + '@' + first)).status())
                .isEqualTo(201);
        assertThat(revision().getImageDigest()).isEqualTo(first);
        assertThat(revision().getTask().getContainer().getImage()).isEqualTo(image);
        updateTo(image + '@' + first);
        updateTo(image);
        assertThat(revision().getNumber()).isEqualTo(1);

        String second = "sha256:" + "b".repeat(64);
        updateTo(image + '@' + second);
        assertThat(revision().getNumber()).isEqualTo(2);
        assertThat(revision().getImageDigest()).isEqualTo(second);
    }

    @Test
    void resolvesABareTagButReturnsItWithoutTheDigest() throws IOException {
        String first = "sha256:" + "a".repeat(64);
        stubRegistry(first);
        String image = "host:5000/team/web:1";
        assertThat(send("POST", "/services/create", WEB.replace("web:1", image)).status()).isEqualTo(201);
        assertThat(revision().getImageDigest()).isEqualTo(first);
        assertThat(get("/services/web").toString()).contains('"' + image + '"').doesNotContain(first);

        manager.state.apply(Mutation.newBuilder().setPutRevision(revision().toBuilder().clearSentFields()).build());
        assertThat(get("/services").toString()).as("as if mure had written it").contains(image + '@' + first);
    }

    /** Clients print a warning and continue with the tag. */
    @Test
    void reportsWhyATagCannotBeResolved() throws IOException {
        stubRegistry("");
        RawHttp.FullResponse response = send("GET", "/distribution/web:1/json", "");
        assertThat(response.status()).isEqualTo(400);
        assertThat(response.text()).contains("connection refused");
        assertThat(send("GET", "/distribution/Web/json", "").text()).contains("not a valid repository/tag");
        assertThat(send("POST", "/services/create", WEB).status()).isEqualTo(201);
    }

    /** docker-java sends the mode twice. */
    @Test
    void acceptsAModeSpecifiedTwice() throws IOException {
        assertThat(send("POST", "/services/create",
                WEB.replace("\"replicated\":{", "\"mode\":\"REPLICATED\",\"Global\":null,\"Replicated\":{")).status())
                .isEqualTo(201);
        assertThat(get("/services/web").getAsJsonObject().getAsJsonObject("Spec").get("Mode").toString())
                .isEqualTo("{\"Replicated\":{\"Replicas\":2}}");
    }

    /** Polls as {@code docker service create} does while it waits for convergence. */
    @Test
    void longPollsAnUnchangedTaskList() throws IOException {
        String id = createService("web");
        String tasks = "/tasks?filters=%7B%22_up-to-date%22%3A%7B%22true%22%3Atrue%7D%2C%22service%22%3A%7B%22" + id
                + "%22%3Atrue%7D%7D";
        try (RawHttp client = new RawHttp(unixAddress())) {
            String first = client.get(tasks).text();
            long startNanos = System.nanoTime();
            assertThat(client.get(tasks).text()).isEqualTo(first);
            assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThanOrEqualTo(Duration.ofMillis(999));

            manager.state.apply(Mutation.newBuilder()
                    .setCreateTask(Task.newBuilder().setId("t1").setServiceId(id).setSlot(1).setRevision(1)).build());
            assertThat(client.get(tasks).text()).isNotEqualTo(first).contains("\"ID\":\"t1\"");
        }
    }

    /** Polls as {@code docker stack rm --detach=false} does. */
    @Test
    void throttlesAClientThatPollsForAStackRemoval() throws IOException {
        String labels = "\"Labels\":{\"com.docker.stack.namespace\":\"shop\"},";
        send("POST", "/services/create", WEB.replace("\"Env\"", labels + "\"Env\""));
        manager.state.apply(Mutation.newBuilder().setCreateTask(
                Task.newBuilder().setId("t1").setServiceId(revision().getServiceId()).setSlot(1).setRevision(1))
                .build());
        send("DELETE", "/services/web", "");
        String tasks = "/tasks?filters=%7B%22label%22%3A%5B%22com.docker.stack.namespace%3Dshop%22%5D%7D";
        try (RawHttp client = new RawHttp(unixAddress())) {
            String first = client.get(tasks).text();
            long startNanos = System.nanoTime();

            assertThat(client.get(tasks).text()).isEqualTo(first).contains("\"ID\":\"t1\"");
            assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThanOrEqualTo(Duration.ofMillis(199));
        }
    }

    @Test
    void servesFreshResponsesOnAKeepAliveConnection() throws IOException {
        send("POST", "/services/create", WEB);
        createService("other");
        try (RawHttp client = new RawHttp(unixAddress())) {
            assertThat(client.get("/nodes").text()).doesNotContain("\"n1\"");
            assertThat(client.get("/services/web").text()).contains("web:1");
            updateTo("web:2");
            stubRegistry("");

            assertThat(client.get("/services/web").text()).contains("web:2");
            assertThat(client.get("/services/other").text()).doesNotContain("web:2");
            assertThat(client.get("/nodes").text()).contains("\"n1\"");
            assertThat(client.get("/nodes?filters=%7B%22id%22%3A%5B%22x%22%5D%7D").text()).isEqualTo("[]\n");
        }
    }

    @Test
    void warnsOfIgnoredFields() throws IOException {
        assertThat(send("POST", "/services/create", WEB.replace("\"Env\"", "\"OpenStdin\":true,\"Env\"")).text())
                .endsWith("\"Warnings\":[\"TaskTemplate.ContainerSpec.OpenStdin has no effect here\"]}\n");
    }

    /** Clients inspect the network before they create a service with {@code --network host}. */
    @Test
    void servesThePredefinedHostAndBridgeNetworks() throws IOException {
        assertThat(get("/networks/host?scope=swarm").getAsJsonObject().get("Id").getAsString()).isEqualTo("host");
        assertThat(get("/networks/bridge?scope=swarm").getAsJsonObject().get("Id").getAsString()).isEqualTo("bridge");
    }

    @Test
    void showsTheSwarmSettingsToReadOnlyOperators() throws IOException {
        assertThat(send("POST", "/swarm/update", """
                {"Orchestration":{"TaskHistoryRetentionLimit":3},"EncryptionConfig":{"AutoLockManagers":true}}""")
                .text())
                .isEmpty();
        try (RawHttp reader = connectAs(READER)) {
            assertThat(reader.get("/info").text()).contains("\"TaskHistoryRetentionLimit\":3",
                    "\"AutoLockManagers\":true");
        }
    }

    @Test
    void hidesSecretDataButShowsConfigData() throws IOException {
        String body = "{\"Name\":\"x\",\"Labels\":{},\"Data\":\"aGVsbG8=\"}";
        assertThat(send("POST", "/secrets/create", body).status()).isEqualTo(201);
        assertThat(send("POST", "/configs/create", body).status()).isEqualTo(201);
        assertThat(get("/secrets").toString()).contains("\"Name\":\"x\"").doesNotContain("aGVsbG8=");
        assertThat(get("/configs/x").toString()).contains("aGVsbG8=");
        assertThat(send("DELETE", "/secrets/x", "").status()).isEqualTo(204);
        assertThat(get("/secrets").getAsJsonArray()).isEmpty();
    }

    /** Dockerode repeats the whole body in the query. */
    @Test
    void acceptsALargeQuery() throws IOException {
        String data = "YWFh".repeat(50_000);
        String body = "{\"Name\":\"x\",\"Data\":\"" + data + "\"}";

        assertThat(send("POST", "/configs/create?Name=x&Data=" + data, body).status()).isEqualTo(201);
        assertThat(get("/configs/x").toString()).contains(data);
    }

    @Test
    void rejectsASwarmUpdateWithAStaleVersion() throws IOException {
        JsonObject swarm = get("/swarm").getAsJsonObject();
        String update = "/swarm/update?rotateWorkerToken=true&version="
                + swarm.getAsJsonObject("Version").get("Index").getAsString();
        assertThat(send("POST", update, swarm.get("Spec").toString()).status()).isEqualTo(200);
        JsonObject tokens = get("/swarm").getAsJsonObject().getAsJsonObject("JoinTokens");
        assertThat(tokens).isNotEqualTo(swarm.get("JoinTokens"));

        RawHttp.FullResponse staleUpdate = send("POST", update, swarm.get("Spec").toString());
        assertThat(staleUpdate.status()).isEqualTo(500);
        assertThat(staleUpdate.text()).isEqualTo(
                "{\"message\":\"rpc error: code = Unknown desc = update out of sequence\"}\n");
        assertThat(get("/swarm").getAsJsonObject().getAsJsonObject("JoinTokens")).isEqualTo(tokens);
        assertThat(send("POST", "/swarm/update?version=x", "{}").text()).contains("invalid swarm version 'x'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/secrets", "/configs"})
    void updatesOnlyTheLabelsOfSecretsAndConfigs(String kind) throws IOException {
        send("POST", kind + "/create", "{\"Name\":\"x\",\"Labels\":{\"a\":\"1\",\"b\":\"2\"},\"Data\":\"aGVsbG8=\"}");
        JsonObject file = get(kind + "/x").getAsJsonObject();
        String update = kind + "/x/update?version=" + file.getAsJsonObject("Version").get("Index").getAsString();
        JsonObject spec = file.getAsJsonObject("Spec");
        spec.add("Labels", JsonParser.parseString("{\"b\":\"3\",\"c\":\"\"}"));
        assertThat(send("POST", update, spec.toString()).status()).isEqualTo(200);

        JsonObject changed = get(kind + "/x").getAsJsonObject();
        assertThat(changed.get("ID")).isEqualTo(file.get("ID"));
        assertThat(changed.getAsJsonObject("Spec")).isEqualTo(spec);
        RawHttp.FullResponse staleUpdate = send("POST", update, "{\"Name\":\"x\",\"Labels\":{}}");
        assertThat(staleUpdate.status()).isEqualTo(500);
        assertThat(staleUpdate.text()).contains("desc = update out of sequence");
        assertThat(send("POST", update, "{\"Name\":\"y\"}").text()).contains("only updates to Labels are allowed");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            GET  | /v1.99/services             |                               | 400 | client version 1.99 is too new. Maximum supported API version is 1.57
            GET  | /v1.12/services             |                               | 400 | client version 1.12 is too old. Minimum supported API version is 1.24
            GET  | /v1.41/nothing              |                               | 404 | page not found
            GET  | /services/web               |                               | 404 | service web not found
            GET  | /services?filters=%7B%22x%22%3A%5B%5D%7D |                  | 400 | invalid filter 'x'
            GET  | /services?filters=%7B       |                               | 400 | invalid JSON: the filters must be one object
            POST | /services/create            |                               | 400 | invalid JSON: got EOF while reading request body
            POST | /services/create            | {"Name":                      | 400 | invalid JSON: the request body must be one object
            POST | /services/create            | {} {}                         | 400 | invalid JSON: the request body must be one object
            POST | /services/create            | {"Name":5}                    | 400 | invalid JSON: Name: expected a text
            POST | /services/create            | {"Mode":{"Both":{}}}          | 400 | invalid JSON: Mode.Both: expected Replicated, Global, ReplicatedJob, GlobalJob
            POST | /services/create            | {"UpdateConfig":{"Delay":"1s"}} | 400 | invalid JSON: UpdateConfig.Delay: expected a number
            POST | /services/create            | {"Mode":{"Replicated":{"Replicas":-1}}} | 400 | invalid JSON: Mode.Replicated.Replicas: expected a whole number from 0
            POST | /services/create            | {"TaskTemplate":{"ContainerSpec":{"Isolation":"hyperv"}}} | 400 | for Windows containers
            POST | /services/create            | {"Name":"a b"}                | 400 | rpc error: code = InvalidArgument desc = name
            POST | /services/web/update        | {}                            | 400 | invalid service version ''
            GET  | /services?filters=%zz       |                               | 400 | {"message":
            POST | /swarm/update?rotateWorkerToken=true | {"CAConfig":{"ForceRotate":1}} | 501 | use 'mure swarm ca --rotate'
            POST | /swarm/update               | {"CAConfig":{"ExternalCAs":[{}]}} | 501 | managers sign certificates themselves
            POST | /swarm/update               | {"Orchestration":{"TaskHistoryRetentionLimit":4294967299}} | 400 | must be from 0 to 1000
            GET  | /tasks/none/logs?stdout=1   |                               | 404 | task none not found
            GET  | /containers/web/json        |                               | 404 | no such container: web
            GET  | /containers/json            |                               | 501 | use a node's engine
            POST | /containers/create          | {}                            | 501 | use a node's engine
            GET  | /events?until=soon          |                               | 400 | invalid until 'soon': expected a time in seconds since 1970
            GET  | /events?since=2&until=1.5   |                               | 400 | since: is after until
            GET  | /events?filters=%7B%22x%22%3A%5B%5D%7D |                    | 400 | invalid filter 'x'
            POST | /swarm/leave                |                               | 503 | mure swarm leave
            POST | /v1.57/swarm/init           |                               | 503 | already part of a swarm
            """)
    void returnsErrorsInDockersFormat(String method, String path, String body, int status, String message)
            throws IOException {
        RawHttp.FullResponse response = send(method, path, body == null ? "" : body);
        assertThat(response.text()).startsWith("{\"message\":\"").contains(message);
        assertThat(response.status()).isEqualTo(status);
        assertThat(response.headers()).containsEntry("content-type", "application/json");
        assertThat(get("/services").getAsJsonArray()).isEmpty();
    }

    @Test
    void streamsEventsAsJsonLines() throws IOException {
        String web = createService("web");
        String services = "&filters=%7B%22type%22%3A%7B%22service%22%3Atrue%7D%7D";
        assertThat(readEvents("/v1.41/events?since=0&until=1700000099.5" + services, 1))
                .containsExactly(eventLine(web, "web"));
        assertThat(readEvents("/events?until=1600000000" + services, 0)).isEmpty();
        assertThat(readEvents("/events?since=1700000000" + services, 2)).as("the second event arrives while streaming")
                .containsExactly(eventLine(web, "web"), eventLine("0000000000000000000000002", "next"));
    }

    /**
     * Reads the first {@code count} event lines. If the path has an {@code until} parameter, the response must end
     * after them.
     */
    private List<String> readEvents(String path, int count) throws IOException {
        List<String> lines = new ArrayList<>();
        try (RawHttp client = new RawHttp(unixAddress())) {
            client.send("GET", path, "", new byte[0]);
            RawHttp.Head head = client.readHead();
            assertThat(head.status()).isEqualTo(200);
            assertThat(head.headers()).containsEntry("content-type", "application/json");
            RawHttp.ChunkedBody body = client.streamBody(head);
            while (lines.size() < count) {
                if (lines.size() == 1) {
                    assertThat(createService("next")).isNotEmpty();
                }
                StringBuilder line = new StringBuilder();
                while (line.indexOf("\n") < 0) {
                    line.append(new String(body.read(1), StandardCharsets.UTF_8));
                }
                lines.add(line.toString());
            }
            if (path.contains("until")) {
                assertThat(body.isAtEnd()).isTrue();
            }
        }
        return lines;
    }

    private static String eventLine(String id, String name) {
        return "{\"Type\":\"service\",\"Action\":\"create\",\"Actor\":{\"ID\":\"" + id
                + "\",\"Attributes\":{\"by\":\"an operator on a manager's machine\",\"name\":\"" + name + "\"}},"
                + "\"scope\":\"swarm\",\"time\":1700000000,\"timeNano\":1700000000000000000}\n";
    }

    @Test
    void aReadOnlyOperatorCanReadButNotWrite() throws IOException {
        try (RawHttp reader = connectAs(READER)) {
            assertThat(reader.get("/services").status()).isEqualTo(200);
            RawHttp.FullResponse denied = reader.post("/services/create", "application/json", utf8(WEB));
            assertThat(denied.status()).isEqualTo(403);
            assertThat(denied.text()).contains("read-only operator bob");
        }
    }

    @Test
    void rejectsAnOversizedBody() throws IOException {
        assertThat(send("POST", "/services/create", WEB + " ".repeat(3 << 20)).text())
                .startsWith("{\"message\":\"").contains("the request body has more than");
        assertThat(get("/services").getAsJsonArray()).isEmpty();
    }

    /** The bytes sent are a complete spec, but Content-Length announces more. */
    @Test
    void rejectsATruncatedBody() throws IOException {
        try (SocketChannel client = SocketChannel.open(unixAddress())) {
            client.write(ByteBuffer.wrap(utf8("POST /services/create HTTP/1.1\r\nHost: localhost\r\n"
                    + "Content-Type: application/json\r\nContent-Length: " + 2 * WEB.length() + "\r\n\r\n" + WEB)));
            client.shutdownOutput();
            assertThat(Channels.newInputStream(client)).asString(StandardCharsets.UTF_8)
                    .contains("{\"message\":\"", "the request body is truncated");
        }
        assertThat(get("/services").getAsJsonArray()).isEmpty();
    }

    @Test
    void rejectsDeeplyNestedJson() throws IOException {
        assertThat(send("POST", "/services/create", "{\"a\":".repeat(100_000)).status()).isEqualTo(400);
        assertThat(send("POST", "/services/create", "{\"a\":" + "[".repeat(500_000)).status()).isEqualTo(400);
    }
}
