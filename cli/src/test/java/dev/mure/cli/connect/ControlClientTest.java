package dev.mure.cli.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.client.transport.Code;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RemoveServiceResponse;
import dev.mure.v1.RequestId;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import dev.mure.v1.WatchServiceRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ControlClientTest {
    private static final ListServicesRequest LIST = ListServicesRequest.newBuilder().addIds("9mil").build();
    private static final ListServicesResponse LISTED =
            ListServicesResponse.newBuilder().addServices(SampleViews.redis()).setIndex(5).build();
    private static final CreateServiceRequest CREATE = CreateServiceRequest.newBuilder()
            .setRequest(RequestId.newBuilder().setId("r1"))
            .setSpec(SampleViews.redisSpec())
            .build();
    private static final CreateServiceResponse CREATED = CreateServiceResponse.newBuilder().setId("x").build();

    @TempDir
    Path directory;
    private final FakeTime time = new FakeTime();
    private final List<StubHttpManager> managers = new ArrayList<>();

    private StubHttpManager unix(String name) throws IOException {
        return register(StubHttpManager.onUnixSocket(directory.resolve(name)));
    }

    private StubHttpManager tcp() throws IOException {
        return register(StubHttpManager.onTcp());
    }

    private StubHttpManager register(StubHttpManager manager) {
        managers.add(manager);
        return manager;
    }

    @AfterEach
    void close() throws IOException {
        for (StubHttpManager manager : managers) {
            manager.close();
        }
    }

    private ControlClient client(String... addresses) {
        List<Endpoint> endpoints = new ArrayList<>();
        for (String address : addresses) {
            endpoints.add(Endpoint.parse(address, "--host", () -> {
                throw new AssertionError("no TLS here");
            }));
        }
        return new ControlClient(endpoints, time);
    }

    private static StubHttpManager.Response raw(String text) {
        return (out, _) -> out.write(text.getBytes(StandardCharsets.US_ASCII));
    }

    private MessageStream<ServiceProgress> watch(StubHttpManager manager, WatchServiceRequest request)
            throws IOException {
        ControlClient client = client(manager.address());
        return client.streams().open(request, ServiceProgress.getDefaultInstance(),
                client.newRetries(ControlClient.DEFAULT_BUDGET));
    }

    @Test
    void followsAStreamByTheTypeOfItsRequestAndResumesAtTheNextManager() throws IOException {
        WatchEventsResponse first = WatchEventsResponse.newBuilder().setIndex(5).build();
        WatchEventsResponse second = WatchEventsResponse.newBuilder().setIndex(6).build();
        StubHttpManager dying = unix("a").respond("WatchEvents", StubHttpManager.stream(List.of(first), ""));
        StubHttpManager alive = unix("b").respond("WatchEvents", StubHttpManager.stream(List.of(second), "{}"));
        List<WatchEventsResponse> received = new ArrayList<>();

        client(dying.address(), alive.address()).streams().follow(
                () -> WatchEventsRequest.newBuilder().setAfterIndex(received.size()).build(),
                WatchEventsResponse.getDefaultInstance(), received::add, Assertions::fail, () -> {});

        assertThat(received).containsExactly(first, second);
        assertThat(alive.requests().getFirst().body().substring(5))
                .isEqualTo(WatchEventsRequest.newBuilder().setAfterIndex(1).build().toByteString());
    }

    @Test
    void flushesAfterTheMessagesThatArrivedTogetherEvenIfTheLastIsAHeartbeat() throws IOException {
        WatchEventsResponse message = WatchEventsResponse.newBuilder().setIndex(5).build();
        StubHttpManager manager = unix("a").respond("WatchEvents", StubHttpManager
                .batch(List.of(message, message, WatchEventsResponse.newBuilder().setHeartbeat(true).build())));
        List<String> steps = new ArrayList<>();

        client(manager.address()).streams().follow(WatchEventsRequest::getDefaultInstance,
                WatchEventsResponse.getDefaultInstance(), _ -> steps.add("print"), Assertions::fail,
                () -> steps.add("flush"));

        assertThat(steps).containsExactly("flush", "print", "print", "flush");
    }

    @Test
    void doesNotRetryAWriteWhoseRequestIdWasEvicted() throws IOException {
        StubHttpManager evicted = unix("a").respond("CreateService", raw("HTTP/1.1 500 X\r\n\r\n"
                + "{\"code\":\"unknown\",\"details\":[{\"type\":\"mure.v1.AnswerForgotten\"}]}"));
        StubHttpManager other = unix("b").respond("CreateService", CREATED);
        ControlClient client = client(evicted.address(), other.address());

        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> client.call(CREATE, CreateServiceResponse.getDefaultInstance()))
                .satisfies(e -> assertThat(e.exitCode()).isEqualTo(ExitCode.OUTCOME_UNKNOWN));
        assertThat(other.requests()).isEmpty();
    }

    @Test
    void speaksConnectOverAUnixSocket() throws IOException {
        StubHttpManager manager = unix("m").respond("ListServices", LISTED);

        assertThat(client(manager.address()).call(LIST, ListServicesResponse.getDefaultInstance())).isEqualTo(LISTED);

        StubHttpManager.Request request = manager.requests().getFirst();
        assertThat(request.body()).isEqualTo(LIST.toByteString());
        assertThat(request.headers()).containsEntry("Content-Type", "application/proto")
                .containsEntry("Connect-Protocol-Version", "1")
                .containsEntry("Connect-Timeout-Ms", "10000")
                .containsEntry("Host", "localhost");
    }

    @Test
    void speaksConnectOverTcpAndReadsChunks() throws IOException {
        StubHttpManager manager = tcp().respond("ListServices", StubHttpManager.okInChunks(LISTED));

        assertThat(client(manager.address()).call(LIST, ListServicesResponse.getDefaultInstance())).isEqualTo(LISTED);
        assertThat("http://" + manager.requests().getFirst().headers().get("Host")).isEqualTo(manager.address());
    }

    @Test
    void readsABodyThatEndsWithTheConnection() throws IOException {
        StubHttpManager manager = tcp().respond("ListServices", (out, _) -> {
            out.write("HTTP/1.1 200 OK\r\nContent-Type: application/proto\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            out.write(LISTED.toByteArray());
        });

        assertThat(client(manager.address()).call(LIST, ListServicesResponse.getDefaultInstance())).isEqualTo(LISTED);
    }

    @Test
    void throwsTheErrorOfTheManager() throws IOException {
        StubHttpManager manager = unix("m").reject("ListServices", 404, "not_found", "no service \\\"x\\\" \\u00fc");

        assertThatExceptionOfType(ControlApiException.class)
                .isThrownBy(() -> client(manager.address()).call(LIST, ListServicesResponse.getDefaultInstance()))
                .satisfies(e -> {
                    assertThat(e.code()).isEqualTo(Code.NOT_FOUND);
                    assertThat(e).hasMessage("no service \"x\" ü");
                    assertThat(e.exitCode()).isEqualTo(ExitCode.FAILURE);
                });
        assertThat(manager.requests()).hasSize(1);
    }

    @Test
    void reportsAServerThatIsNotAManager() throws IOException {
        StubHttpManager manager = unix("m").respond("ListServices", (out, _) -> out.write(
                "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Length: 2\r\n\r\nhi"
                        .getBytes(StandardCharsets.US_ASCII)));

        assertThatExceptionOfType(ControlApiException.class)
                .isThrownBy(() -> client(manager.address()).call(LIST, ListServicesResponse.getDefaultInstance()))
                .withMessage(manager.address()
                        + " responded to ListServices with HTTP status 200, but not as a Mure manager does");
    }

    @Test
    void failsOverPastDeadManagers() throws IOException {
        StubHttpManager dead = tcp();
        dead.close();
        StubHttpManager alive = unix("b").respond("ListServices", LISTED);
        ControlClient client = client("unix://" + directory.resolve("nosuch"), dead.address(), alive.address());

        assertThat(client.call(LIST, ListServicesResponse.getDefaultInstance())).isEqualTo(LISTED);
        assertThat(client.call(LIST, ListServicesResponse.getDefaultInstance())).isEqualTo(LISTED);
        assertThat(time.elapsed()).isZero();
    }

    @Test
    void reportsAnUnknownOutcomeWhenContactIsLostAfterAWrite() throws IOException {
        StubHttpManager manager =
                unix("mure.sock").respond("RemoveService", RemoveServiceResponse.getDefaultInstance());
        ControlClient client = client(manager.address());
        client.call(RemoveServiceRequest.getDefaultInstance(), RemoveServiceResponse.getDefaultInstance());
        manager.close();

        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> client.call(LIST, ListServicesResponse.getDefaultInstance())).satisfies(e -> {
                    assertThat(e).hasMessageStartingWith("lost contact with the managers at " + manager.address());
                    assertThat(e.exitCode()).isEqualTo(ExitCode.OUTCOME_UNKNOWN);
                });
    }

    @Test
    void failsFastWithOneLineWhenNoManagerIsReachable() throws IOException {
        Path socket = directory.resolve("mure.sock");

        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> client("unix://" + socket).call(LIST, ListServicesResponse.getDefaultInstance()))
                .satisfies(e -> {
                    // The advice that follows depends on whether another user runs a manager on this host.
                    assertThat(e).hasMessageStartingWith("cannot reach a manager at unix://" + socket
                            + ": no such socket; ").hasMessageNotContaining("\n");
                    assertThat(e.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
                });
        unix("mure.sock").close();
        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> client("unix://" + socket).call(LIST, ListServicesResponse.getDefaultInstance()))
                .withMessageContaining(": connection refused;");
        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> client("unix://" + socket, "http://127.0.0.1:1").call(LIST,
                        ListServicesResponse.getDefaultInstance()))
                .withMessageStartingWith(
                        "cannot reach a manager at unix://" + socket + ", http://127.0.0.1:1: none responds;");
        assertThat(time.elapsed()).isZero();
    }

    @Test
    void loadsTheClientCertificateBeforeTheFirstAttempt() {
        String damaged = """
                -----BEGIN PRIVATE KEY-----
                AAAA
                -----END PRIVATE KEY-----
                -----BEGIN CERTIFICATE-----
                AAAA
                -----END CERTIFICATE-----
                -----BEGIN CERTIFICATE-----
                AAAB
                -----END CERTIFICATE-----
                """;
        ClientTls tls = new ClientTls(ClientCredentials.of(damaged, damaged, damaged), "a test");
        ControlClient client = new ControlClient(List.of(new Endpoint.Tls("127.0.0.1", 1, tls)), time);

        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> client.call(LIST, ListServicesResponse.getDefaultInstance()))
                .withMessageStartingWith("the client certificate of a test cannot be used");
    }

    @Test
    void waitsForALeader() throws IOException {
        StubHttpManager manager = unix("m").reject("ListServices", 503, "unavailable", "no leader")
                .reject("ListServices", 503, "unavailable", "no leader")
                .respond("ListServices", LISTED);

        assertThat(client(manager.address()).call(LIST, ListServicesResponse.getDefaultInstance())).isEqualTo(LISTED);
        assertThat(time.elapsed()).isBetween(Duration.ofMillis(50), Duration.ofSeconds(1));
    }

    @Test
    void givesUpOnAClusterWithoutALeader() throws IOException {
        StubHttpManager manager = unix("m").reject("CreateService", 503, "unavailable", "the cluster has no leader");

        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> client(manager.address()).call(CREATE, CreateServiceResponse.getDefaultInstance()))
                .satisfies(e -> {
                    assertThat(e).hasMessage("no manager was available within 10 seconds: the cluster has no leader");
                    assertThat(e.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
                });
        assertThat(time.elapsed()).isBetween(Duration.ofSeconds(9), Duration.ofSeconds(10));
    }

    @Test
    void retriesAWriteWithTheSameRequestId() throws IOException {
        StubHttpManager broken = unix("a").respond("CreateService", StubHttpManager.disconnect());
        StubHttpManager alive = unix("b").respond("CreateService", CREATED);

        assertThat(client(broken.address(), alive.address()).call(CREATE, CreateServiceResponse.getDefaultInstance()))
                .isEqualTo(CREATED);
        assertThat(broken.bodies("CreateService")).containsExactly(CREATE.toByteArray());
        assertThat(alive.bodies("CreateService")).containsExactly(CREATE.toByteArray());
    }

    @Test
    void reportsThatTheOutcomeOfAWriteIsUnknown() throws IOException {
        StubHttpManager broken = unix("a").respond("CreateService", StubHttpManager.disconnect());

        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> client(broken.address()).call(CREATE, CreateServiceResponse.getDefaultInstance()))
                .satisfies(e -> {
                    assertThat(e.exitCode()).isEqualTo(ExitCode.OUTCOME_UNKNOWN);
                    assertThat(e).hasMessageContaining("the change may or may not have been made");
                });
        assertThat(broken.bodies("CreateService")).hasSizeGreaterThan(3)
                .allMatch(body -> Arrays.equals(body, CREATE.toByteArray()));
    }

    @Test
    void retriesAfterAMalformedResponse() throws IOException {
        String head = "HTTP/1.1 200 OK\r\nContent-Type: application/proto\r\n";
        StubHttpManager manager = unix("m").respond("ListServices", raw("SSH-2.0-OpenSSH\r\n"))
                .respond("ListServices", raw(head + "Transfer-Encoding: chunked\r\n\r\nxyz\r\n"))
                .respond("ListServices", raw(head + "Content-Length: 10\r\n\r\nshort"))
                .respond("ListServices", LISTED);

        assertThat(client(manager.address()).call(LIST, ListServicesResponse.getDefaultInstance())).isEqualTo(LISTED);
        assertThat(manager.requests()).hasSize(4);
    }

    @Test
    void readsAStreamToItsEnd() throws IOException {
        ServiceProgress first = ServiceProgress.newBuilder().setService(SampleViews.redis()).setIndex(7).build();
        ServiceProgress second = ServiceProgress.newBuilder().setIndex(8).build();
        StubHttpManager manager = tcp().respond("WatchService", StubHttpManager.stream(List.of(first, second), "{}"));
        WatchServiceRequest request = WatchServiceRequest.newBuilder().setService("redis").build();

        try (MessageStream<ServiceProgress> stream = watch(manager, request)) {
            assertThat(stream.next(Duration.ofSeconds(10))).isEqualTo(first);
            assertThat(stream.next(Duration.ofSeconds(10))).isEqualTo(second);
            assertThat(stream.next(Duration.ofSeconds(10))).isNull();
        }
        StubHttpManager.Request sent = manager.requests().getFirst();
        assertThat(sent.headers()).containsEntry("Content-Type", "application/connect+proto")
                .doesNotContainKey("Connect-Timeout-Ms");
        assertThat(sent.body().toByteArray()).startsWith(0, 0, 0, 0, 7).hasSize(12);
    }

    @Test
    void distinguishesABrokenStreamFromAPermanentError() throws IOException {
        StubHttpManager manager = unix("m").respond("WatchService", StubHttpManager.stream(List.of(), ""))
                .respond("WatchService",
                        StubHttpManager.stream(List.of(),
                                "{\"error\":{\"code\":\"not_found\",\"message\":\"gone\"},\"metadata\":{\"a\":[\"b\"]}}"))
                .respond("WatchService", StubHttpManager.stream(List.of(), "{\"error\":{\"code\":\"unavailable\"}}"))
                .reject("WatchService", 404, "not_found", "gone too");

        assertThatExceptionOfType(IOException.class).isThrownBy(() -> readOneMessage(manager));
        assertThatExceptionOfType(ControlApiException.class).isThrownBy(() -> readOneMessage(manager))
                .withMessage("gone");
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> readOneMessage(manager));
        assertThatExceptionOfType(ControlApiException.class).isThrownBy(() -> readOneMessage(manager))
                .withMessage("gone too");
    }

    @Test
    void timesOutOnAnIdleStream() throws IOException {
        StubHttpManager manager = unix("m").respond("WatchService", StubHttpManager.openStream(List.of()));

        try (MessageStream<ServiceProgress> stream = watch(manager, WatchServiceRequest.getDefaultInstance())) {
            assertThatExceptionOfType(IOException.class).isThrownBy(() -> stream.next(Duration.ofMillis(20)))
                    .withMessage("timed out");
        }
    }

    private void readOneMessage(StubHttpManager manager) throws IOException {
        try (MessageStream<ServiceProgress> stream = watch(manager, WatchServiceRequest.getDefaultInstance())) {
            stream.next(Duration.ofSeconds(10));
        }
    }

    @Test
    void failsFastWithTheManagersMessageWhenTheQuorumIsLost() throws IOException {
        StubHttpManager one =
                tcp().respond("ListServices", StubHttpManager.quorumLost("2 of 3 managers are unreachable"));
        StubHttpManager two =
                tcp().respond("ListServices", StubHttpManager.quorumLost("2 of 3 managers are unreachable"));
        long before = time.nanoTime();

        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> client(one.address(), two.address()).call(LIST,
                        ListServicesResponse.getDefaultInstance()))
                .withMessage("2 of 3 managers are unreachable")
                .satisfies(failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.UNREACHABLE));
        assertThat(time.nanoTime()).as("no backoff").isEqualTo(before);
    }

    @Test
    void keepsRetryingWhenOnlyOneManagerHasLostTheQuorum() throws IOException {
        StubHttpManager partitioned =
                tcp().respond("ListServices", StubHttpManager.quorumLost("2 of 3 managers are unreachable"));
        StubHttpManager electing =
                tcp().reject("ListServices", 503, "unavailable", "no leader").respond("ListServices", LISTED);

        assertThat(
                client(partitioned.address(), electing.address()).call(LIST, ListServicesResponse.getDefaultInstance()))
                .isEqualTo(LISTED);
    }
}
