package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.Denial;
import dev.mure.v1.Mutation;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.Task;
import dev.mure.v1.WatchServiceRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests unary and streaming calls over HTTP with the Connect protocol. */
class ConnectBridgeTest extends HttpServerFixture {

    @Test
    void servesUnaryCallsInBothCodecsOnOneConnection() throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            byte[] create =
                    CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis("web", "redis:3.0.6")).build()
                            .toByteArray();
            RawHttp.FullResponse created = client.post("/mure.v1.Control/CreateService", "application/proto", create);
            assertThat(created.status()).isEqualTo(200);
            assertThat(created.headers()).containsEntry("content-type", "application/proto");
            assertThat(CreateServiceResponse.parseFrom(created.body()).getId()).hasSize(25);

            RawHttp.FullResponse read = client.post("/mure.v1.Control/GetService", "application/json; charset=utf-8",
                    utf8("{\"service\":\"web\"}"), "Connect-Protocol-Version: 1", "Connect-Timeout-Ms: 5000");
            assertThat(read.status()).isEqualTo(200);
            assertThat(read.headers()).containsEntry("content-type", "application/json");
            assertThat(read.text()).contains("\"name\":\"web\"", "\"image\":\"redis:3.0.6\"");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            /mure.v1.Control/GetService    | application/json  | {"service":"nope"}       | 404 | not_found        | service nope not found
            /mure.v1.Control/GetService    | application/json  | {"servce":"nope"}        | 400 | invalid_argument | servce
            /mure.v1.Control/GetService    | application/json  | {"service":              | 400 | invalid_argument | not a valid json message
            /mure.v1.Control/GetService    | application/json  | []                       | 400 | invalid_argument | not a valid json message
            /mure.v1.Control/GetService    | application/proto | xxx                      | 400 | invalid_argument | not a valid proto message
            /mure.v1.Control/CreateService | application/json  | {"spec":{"name":"a b"}}  | 400 | invalid_argument | DNS name component
            /mure.v1.Control/CreateService | application/json  | {"spec":{"name":"a","replicated":{"replicas":-1}}} | 400 | invalid_argument | not a valid json message
            /mure.v1.Control/GetService    | text/plain        | {}                       | 415 | invalid_argument | the content type must be
            /mure.v1.Control/WatchService  | application/json  | {}                       | 415 | invalid_argument | the content type must be
            /mure.v1.Control/Nope          | application/json  | {}                       | 404 | unimplemented    | no method
            /mure.v1.Peer/GetTerm          | application/json  | {}                       | 404 | not_found        | nothing at
            /mure.v1.Dispatch/Connect      | application/json  | {}                       | 404 | not_found        | nothing at
            """)
    void mapsBadRequestsToErrors(String path, String contentType, String body, int status, String code, String message)
            throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            RawHttp.FullResponse response = client.post(path, contentType, utf8(body));
            assertThat(response.text()).startsWith("{\"code\":\"" + code + "\",\"message\":\"").contains(message);
            assertThat(response.status()).isEqualTo(status);
            assertThat(response.headers()).containsEntry("content-type", "application/json");
            assertThat(client.get("/health/live").status()).isEqualTo(200);
        }
    }

    @Test
    void rejectsDeeplyNestedJson() throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            for (String deep : List.of("{\"spec\":".repeat(100_000), "[".repeat(500_000),
                    "{\"spec\":{\"x\":" + "[".repeat(100_000))) {
                RawHttp.FullResponse response = client.post("/mure.v1.Control/CreateService", "application/json",
                        deep.getBytes(StandardCharsets.UTF_8));
                assertThat(response.status()).isEqualTo(400);
                assertThat(response.text()).contains("not a valid json message");
            }
        }
    }

    @Test
    void rejectsADuplicateNameWithConflict() throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            byte[] create =
                    CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis("web", "redis:3.0.6")).build()
                            .toByteArray();
            client.post("/mure.v1.Control/CreateService", "application/proto", create);
            RawHttp.FullResponse second = client.post("/mure.v1.Control/CreateService", "application/proto", create);
            assertThat(second.status()).isEqualTo(409);
            assertThat(second.text())
                    .isEqualTo("{\"code\":\"already_exists\",\"message\":\"name conflicts with an existing object:"
                            + " service web already exists\","
                            + "\"details\":[{\"type\":\"mure.v1.NothingChanged\",\"value\":\"\"}]}");
        }
    }

    @Test
    void addsAnErrorDetailWhenTheQuorumIsLost() throws IOException {
        manager.decisions.leading(false);
        manager.leadership.leader = Optional.empty();
        manager.quorum.lost = Optional.of("2 of 3 managers are unreachable");
        try (RawHttp client = new RawHttp(unixAddress())) {
            RawHttp.FullResponse response = client.post("/mure.v1.Control/ListServices", "application/json",
                    "{}".getBytes(StandardCharsets.UTF_8));
            assertThat(response.status()).isEqualTo(503);
            assertThat(response.text())
                    .isEqualTo("{\"code\":\"unavailable\",\"message\":\"2 of 3 managers are unreachable\","
                            + "\"details\":[{\"type\":\"mure.v1.QuorumLost\",\"value\":\"\"},"
                            + "{\"type\":\"mure.v1.NothingChanged\",\"value\":\"\"}]}");
        }
    }

    @Test
    void rejectsAnOversizedBody() throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            RawHttp.FullResponse response =
                    client.post("/mure.v1.Control/CreateService", "application/json", utf8("x".repeat(3 << 20)));
            assertThat(response.status()).isEqualTo(429);
            assertThat(response.text()).contains("\"resource_exhausted\"", "more than 2097152 bytes");
        }
    }

    @Test
    void rejectsCompressionWrongMethodsAndBadTimeouts() throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            assertThat(
                    client.post("/mure.v1.Control/GetCluster", "application/json", utf8("{}"), "Content-Encoding: gzip")
                            .text())
                    .contains("\"unimplemented\"", "use identity");
            RawHttp.FullResponse get = client.get("/mure.v1.Control/GetCluster");
            assertThat(get.status()).isEqualTo(405);
            assertThat(get.headers()).containsEntry("allow", "POST");
            assertThat(client
                    .post("/mure.v1.Control/GetCluster", "application/json", utf8("{}"), "Connect-Timeout-Ms: soon")
                    .text())
                    .contains("Connect-Timeout-Ms must be");
        }
    }

    @Test
    void endsACallAtItsDeadline() throws IOException {
        manager.decisions.leading(false);
        manager.leadership.leader = Optional.empty();
        try (RawHttp client = new RawHttp(unixAddress())) {
            RawHttp.FullResponse response = client.post("/mure.v1.Control/GetCluster", "application/json", utf8("{}"),
                    "Connect-Timeout-Ms: 100");
            assertThat(response.status()).isIn(503, 504);
        }
    }

    @Test
    void streamsEnvelopedMessagesUntilTheServiceIsRemoved() throws IOException {
        String id = createService("web");
        try (RawHttp client = new RawHttp(unixAddress())) {
            client.send("POST", "/mure.v1.Control/WatchService", "application/connect+proto",
                    envelope(WatchServiceRequest.newBuilder().setService("web").build().toByteArray()));
            RawHttp.Head head = client.readHead();
            assertThat(head.status()).isEqualTo(200);
            assertThat(head.headers()).containsEntry("content-type", "application/connect+proto");
            RawHttp.ChunkedBody body = client.streamBody(head);
            RawHttp.Frame first = client.readFrame(body);
            assertThat(first.flags()).isZero();
            assertThat(ServiceProgress.parseFrom(first.message()).getTasksCount()).isZero();
            manager.state.apply(createTaskMutation(id, 1));
            assertThat(ServiceProgress.parseFrom(client.readFrame(body).message()).getTasksCount()).isEqualTo(1);
            manager.state.apply(Mutation.newBuilder().setRemoveService(id).build());
            RawHttp.Frame last = client.readFrame(body);
            assertThat(last.flags()).isEqualTo(2);
            assertThat(last.text()).isEqualTo(
                    "{\"error\":{\"code\":\"not_found\",\"message\":\"service web not found: it was removed\"}}");
        }
    }

    @Test
    void streamsJson() throws IOException {
        createService("web");
        try (RawHttp client = connectAs(ADMIN)) {
            client.send("POST", "/mure.v1.Control/WatchService", "application/connect+json",
                    envelope(utf8("{\"service\":\"web\"}")),
                    "Connect-Timeout-Ms: 3000");
            RawHttp.Head head = client.readHead();
            RawHttp.ChunkedBody body = client.streamBody(head);
            assertThat(client.readFrame(body).text()).startsWith("{\"service\":{");
            RawHttp.Frame last = client.readFrame(body);
            assertThat(last.flags()).isEqualTo(2);
            assertThat(last.text()).contains("deadline_exceeded");
        }
    }

    @Test
    void reportsAStreamErrorInTheEndFrame() throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            client.send("POST", "/mure.v1.Control/WatchService", "application/connect+json",
                    envelope(utf8("{\"service\":\"nope\"}")));
            RawHttp.Head head = client.readHead();
            assertThat(head.status()).isEqualTo(200);
            RawHttp.Frame only = client.readFrame(client.streamBody(head));
            assertThat(only.flags()).isEqualTo(2);
            assertThat(only.text()).contains("not_found", "service nope not found");
        }
        try (RawHttp client = new RawHttp(unixAddress())) {
            client.send("POST", "/mure.v1.Control/WatchService", "application/connect+json", utf8("{}"));
            assertThat(client.readFrame(client.streamBody(client.readHead())).text()).contains("no enveloped message");
        }
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void cancelsTheCallWhenTheClientDisconnects(boolean overUnixSocket) throws IOException {
        createService("web");
        RawHttp client = overUnixSocket ? new RawHttp(unixAddress()) : connectAs(ADMIN);
        client.send("POST", "/mure.v1.Control/WatchService", "application/connect+json",
                envelope(utf8("{\"service\":\"web\"}")));
        client.readFrame(client.streamBody(client.readHead()));
        assertThat(manager.openWatches()).isEqualTo(1);
        client.close();
        await().atMost(Duration.ofSeconds(30)).until(() -> manager.openWatches() == 0);
    }

    @Test
    void coalescesUpdatesForASlowReader() throws IOException {
        String id = createService("web");
        try (RawHttp client = new RawHttp(unixAddress())) {
            client.send("POST", "/mure.v1.Control/WatchService", "application/connect+proto",
                    envelope(WatchServiceRequest.newBuilder().setService("web").build().toByteArray()));
            RawHttp.ChunkedBody body = client.streamBody(client.readHead());
            client.readFrame(body);
            int changes = 3_000;
            for (int slot = 1; slot <= changes; slot++) {
                manager.state.apply(createTaskMutation(id, slot));
            }
            long latestIndex = manager.state.current().index();
            int frames = 0;
            ServiceProgress progress;
            do {
                progress = ServiceProgress.parseFrom(client.readFrame(body).message());
                frames++;
            } while (progress.getIndex() < latestIndex);
            assertThat(progress.getTasksCount()).isEqualTo(changes);
            assertThat(frames).isLessThan(changes);
        }
    }

    @Test
    void aReadOnlyOperatorCanReadButNotWrite() throws IOException {
        try (RawHttp reader = connectAs(READER); RawHttp admin = connectAs(ADMIN)) {
            assertThat(reader.post("/mure.v1.Control/ListServices", "application/json", utf8("{}")).status())
                    .isEqualTo(200);
            byte[] create =
                    CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis("web", "redis:3.0.6")).build()
                            .toByteArray();
            RawHttp.FullResponse denied = reader.post("/mure.v1.Control/CreateService", "application/proto", create);
            assertThat(denied.status()).isEqualTo(403);
            assertThat(denied.text()).contains("CreateService is not allowed for read-only operator bob",
                    Base64.getEncoder().withoutPadding().encodeToString(Denial.newBuilder()
                            .setReason(" is not allowed for read-only operator bob").build().toByteArray()));
            for (String privilegedMethod : List.of("GetJoinToken", "IssueClientCertificate")) {
                assertThat(reader.post("/mure.v1.Control/" + privilegedMethod, "application/json", utf8("{}")).status())
                        .isEqualTo(403);
            }
            assertThat(admin.post("/mure.v1.Control/CreateService", "application/proto", create).status())
                    .isEqualTo(200);
        }
    }

    private static Mutation createTaskMutation(String serviceId, int slot) {
        return Mutation.newBuilder()
                .setCreateTask(
                        Task.newBuilder().setId("task" + slot).setServiceId(serviceId).setRevision(1).setSlot(slot))
                .build();
    }
}
