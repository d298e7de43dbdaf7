package dev.mure.agent.dockerapi;

import static dev.mure.agent.dockerapi.ProxyFixture.NEVER;
import static dev.mure.agent.dockerapi.ProxyFixture.filters;
import static dev.mure.agent.dockerapi.ProxyFixture.readAll;
import static dev.mure.agent.dockerapi.StubBackend.readUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import dev.mure.node.docker.ApiVersions;
import java.io.IOException;
import java.io.InputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the proxy's HTTP handling: framing, tunnels, half-close, timeouts and errors. */
@Timeout(60)
class DockerSocketProxyTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String STREAM = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n";

    @TempDir
    private Path directory;

    private ProxyFixture node;

    @BeforeEach
    void start() throws IOException {
        node = new ProxyFixture(directory, ProxyFixture.NO_TIMEOUTS);
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"what is this\r\n\r\n", "GET /a\r\n\r\n", "GET / HTTP/1.1\r\nnothing\r\n\r\n",
        "POST /containers/create HTTP/1.1\r\nContent-Length: -1\r\n\r\n",
        "POST /containers/create HTTP/1.1\r\nContent-Length: x\r\n\r\n",
        "POST /containers/create HTTP/1.1\r\nContent-Length: 99999999\r\n\r\n",
        "POST /containers/create HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
        "POST /containers/create HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nabc\r\n"})
    void rejectsMalformedRequests(String request) throws IOException {
        assertThat(node.exchange(request)).startsWith("HTTP/1.1 400 ").contains("{\"message\":\"malformed HTTP");
        assertThat(node.engine.requests()).isEmpty();
    }

    @Test
    void limitsTheHeaderSizeLikeTheEngine() throws IOException {
        node.manager().on("GET /services", 200, "[]");
        assertThat(node.call("GET /services?" + "a".repeat(500_000))).endsWith("[]");
        try (SocketChannel client = node.send("GET /" + "a".repeat((1 << 20) + 1))) {
            assertThat(readUntil(Channels.newInputStream(client), "}")).startsWith("HTTP/1.1 400 ").contains("larger");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "DELETE /serv", "DELETE /services/web HTTP/1.1\r\n",
        "DELETE /services/web HTTP/1.1\r\nHost: a", "POST /services/create HTTP/1.1\r\nContent-Length: 9\r\n\r\n{}"})
    void forwardsNothingOfAnIncompleteRequest(String partial) throws IOException {
        StubBackend manager = node.manager();
        try (SocketChannel client = node.send(partial)) {
            assertThat(readAll(client.shutdownOutput())).doesNotContain("404");
        }
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void reportsWhichBackendIsUnavailable() throws IOException {
        node.engine.close();
        // The socket keeps listening until the virtual thread that is blocked in accept has run.
        UnixDomainSocketAddress engine = UnixDomainSocketAddress.of(directory.resolve("engine.sock"));
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThatIOException().isThrownBy(() -> SocketChannel.open(engine).close()));
        assertThat(node.call("GET /images/json")).startsWith("HTTP/1.1 503 ")
                .contains("{'message':'the container engine at " + directory.resolve("engine.sock"));
        assertThat(node.call("GET /services")).startsWith("HTTP/1.1 503 ")
                .contains("{'message':'This node is not a swarm manager.");
        assertThat(node.call("GET /_ping")).startsWith("HTTP/1.1 200 ").contains("Api-Version: " + ApiVersions.NEWEST);
    }

    @Test
    void tunnelsARequestUnchangedExceptForTheConnectionHeader() throws IOException {
        String body = "3;x=y\r\nabc\r\n0\r\n\r\n";
        node.engine.on("POST /v1.41/build", call -> {
            call.send(STREAM + call.head() + readUntil(call.in(), "0\r\n\r\n"));
            call.channel().close();
        });
        String head = "POST /v1.41/build?t=a%2Fb HTTP/1.1\r\nX-Own: a: b\r\nTransfer-Encoding: chunked\r\n";
        assertThat(node.exchange(head + "connection: keep-alive\r\n\r\n" + body))
                .isEqualTo(STREAM + head + "Connection: close\r\n\r\n" + body);
    }

    @Test
    void tunnelsHttp2() throws IOException {
        node.engine.on("PRI *", call -> {
            call.send(call.head() + readUntil(call.in(), "frames"));
            call.channel().close();
        });
        String preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4frames";
        assertThat(node.exchange(preface)).isEqualTo(preface);
    }

    /** Like {@code docker run -i cat < file}: the output is far larger than any buffer, and follows the half-close. */
    @Test
    void deliversAllOutputAfterTheClientHalfCloses() throws IOException {
        byte[] data = new byte[20 << 20];
        new Random(1).nextBytes(data);
        node.engine.on("POST /exec/1/start", call -> {
            byte[] input = call.in().readAllBytes();
            call.send(call.head());
            call.out().write(input);
            call.channel().close();
        });
        try (SocketChannel client =
                node.send("POST /exec/1/start HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")) {
            Channels.newOutputStream(client).write(data);
            InputStream in = Channels.newInputStream(client.shutdownOutput());
            assertThat(readUntil(in, "\r\n\r\n")).contains("Connection: Upgrade, close", "Upgrade: tcp");
            assertThat(Arrays.mismatch(in.readAllBytes(), data)).isEqualTo(-1);
        }
    }

    /** The engine treats the end of its input as a client disconnect, and cancels the request. */
    @ParameterizedTest
    @ValueSource(strings = {"POST /containers/create", "POST /networks/create", "POST /volumes/create"})
    void neverHalfClosesOnItsOwn(String request) throws Exception {
        CompletableFuture<StubBackend.Call> received = new CompletableFuture<>();
        CompletableFuture<Void> checked = new CompletableFuture<>();
        node.engine.on("GET /images/json", 200, "[]").on(request, call -> {
            String _ = call.body();
            received.complete(call);
            checked.join();
            call.channel().close();
        });
        try (SocketChannel _ = node.send(request + " HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}")) {
            SocketChannel engine = received.get().channel();
            // A full round trip through the same event loop completes after any half-close.
            assertThat(node.call("GET /images/json")).endsWith("[]");
            engine.configureBlocking(false);
            assertThat(engine.read(ByteBuffer.allocate(1))).isZero();
        } finally {
            checked.complete(null);
        }
    }

    @Test
    void readsAChunkedBodyAfterContinue() throws IOException {
        node.engine.echo("POST /containers/create");
        try (SocketChannel client = node.send(
                "POST /containers/create HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n")) {
            assertThat(readUntil(Channels.newInputStream(client), "\r\n\r\n")).startsWith("HTTP/1.1 100 ");
            Channels.newOutputStream(client)
                    .write("3\r\nhä\r\n3;x=y\r\nllo\r\n0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
            assertThat(readAll(client.shutdownOutput())).startsWith("HTTP/1.1 201 ").endsWith("\r\n\r\nhällo");
        }
    }

    /** The manager identifies a polling client by its connection. */
    @Test
    void routesEachRequestAndReusesTheManagerConnection() throws IOException {
        node.engine.on("GET /images/json", 200, "images");
        node.manager().on("GET /tasks", call -> call.reply(200, "#" + call.number()));
        String tasks = "GET /tasks HTTP/1.1\r\n\r\n";
        assertThat(node.exchange("HEAD /_ping HTTP/1.1\r\n\r\n" + tasks + tasks + "GET /images/json HTTP/1.1\r\n\r\n"))
                .containsSubsequence("\r\n\r\nHTTP/1.1 200", "\r\n\r\n#1", "\r\n\r\n#2", "\r\n\r\nimages");
    }

    @Test
    void retriesAReadOnAConnectionThatTheManagerClosed() throws IOException {
        node.manager().on("GET /tasks", call -> {
            call.reply(200, "[]");
            call.channel().close();
        });
        assertThat(node.exchange("GET /tasks HTTP/1.1\r\n\r\nGET /tasks HTTP/1.0\r\n\r\n"))
                .containsSubsequence("\r\n\r\n[]", "\r\n\r\n[]");
    }

    @Test
    void describesAWorker() throws IOException {
        node.engine.on("GET /info", 200, "{'Name':'h','Swarm':{}}");
        assertThat(node.call("GET /info")).startsWith("HTTP/1.1 200 ").contains("'Name':'node-1'",
                "'NodeAddr':'10.0.0.2'",
                "'LocalNodeState':'active','ControlAvailable':false,'Error':''", "'Addr':'10.0.0.1:7370'");
    }

    @Test
    void mergesEngineAndManager() throws IOException {
        node.engine.on("GET /_ping", call -> call.send(
                "HTTP/1.1 200 OK\r\nApi-Version: 1.41\r\nBuilder-Version: 2\r\nSwarm: inactive\r\n"
                        + "Content-Length: 2\r\n\r\nOK"))
                .on("GET /events", 200, "{'Type':'container'}\n{'Type':'node','scope':'swarm'}\n");
        node.manager().on("GET /_ping", call -> call.send("HTTP/1.1 204 OK\r\nSwarm: locked\r\n\r\n"))
                .on("GET /events", 200, "{'Type':'service'}\n");
        assertThat(node.call("GET /_ping")).contains("Api-Version: 1.41", "Builder-Version: 2", "Swarm: locked")
                .doesNotContain("inactive").endsWith("\r\n\r\nOK");
        assertThat(node.call("GET /events?until=1")).contains("{'Type':'container'}\n", "{'Type':'service'}\n")
                .doesNotContain("node").endsWith("0\r\n\r\n");
    }

    @ParameterizedTest
    @CsvSource({"1.41, 1.41", "1.9, 1.9", "1.52, 1.52", "1.100, " + ApiVersions.NEWEST, "'', " + ApiVersions.NEWEST})
    void announcesTheHighestCommonApiVersion(String engine, String announced) {
        assertThat(SystemHandler.commonVersion(engine)).isEqualTo(announced);
    }

    @Test
    void reportsErrorsOfTheManager() throws IOException {
        node.engine.on("GET /info", 200, "{}").on("GET /events", 200, "");
        node.manager().on("*", 503, "{'message':'no leader'}");
        assertThat(node.call("GET /info")).contains("'ControlAvailable':true,'Error':'no leader'");
        for (String request : new String[]{"GET /networks", "GET /networks/shop", "GET /events", "GET /nodes"}) {
            assertThat(node.call(request)).as(request).startsWith("HTTP/1.1 503 ").contains("'no leader'");
        }
    }

    @Test
    void servesTheEngineWhileTheManagerHangs() throws IOException {
        node.engine.on("GET /version", 200, "{}").on("GET /containers/json", 200, "[]").echo("POST /containers/create")
                .on("GET /networks/bridge", 200, "{'Name':'bridge'}").on("GET /events", 200, "{}\n");
        node.manager().on("*", StubBackend.Call::hang);
        for (String request : new String[]{"GET /version", "GET /containers/json", "POST /containers/create",
            "GET /networks/bridge", "GET /networks" + filters("{'driver':['bridge']}"),
            "GET /events" + filters("{'type':{'container':true}}")}) {
            assertThat(node.call(request)).as(request).startsWith("HTTP/1.1 20");
        }
    }

    @Test
    void timesOutEveryCallToTheManager(@TempDir Path other) throws IOException {
        Duration shortTimeout = Duration.ofMillis(50);
        try (ProxyFixture hanging =
                new ProxyFixture(other, new ProxyTimeouts(shortTimeout, shortTimeout, shortTimeout, NEVER, NEVER))) {
            hanging.engine.on("GET /info", 200, "{}").on("GET /events", 200, "");
            hanging.manager().on("*", StubBackend.Call::hang);
            assertThat(hanging.call("GET /_ping")).startsWith("HTTP/1.1 200 ").contains("Swarm: active/manager");
            assertThat(hanging.call("GET /info")).contains("'ControlAvailable':true", "did not respond within 50ms");
            for (String request : new String[]{"GET /networks", "GET /networks/a", "DELETE /networks/a", "GET /events",
                "GET /services", "POST /services/create"}) {
                assertThat(hanging.call(request)).as(request).startsWith("HTTP/1.1 503 ").contains("did not respond");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /_ping", "GET /services", "GET /events", "POST /containers/c/attach"})
    void freesTheSlotOfADisconnectedClient(String request) throws IOException {
        CompletableFuture<Void> finished = new CompletableFuture<>();
        // A silent container ignores the end of its input.
        node.engine.on("GET /events", call -> call.send(STREAM)).on("POST /containers/c/attach", _ -> finished.join());
        StubBackend manager = node.manager().on("*", StubBackend.Call::hang);
        try (SocketChannel _ = node.send(request + " HTTP/1.1\r\n\r\n")) {
            await().atMost(TIMEOUT)
                    .until(() -> manager.requests().contains(request) || node.engine.requests().contains(request));
            assertThat(node.proxy.clientCount()).isOne();
        }
        await().atMost(TIMEOUT).until(() -> node.proxy.clientCount() == 0 && manager.openConnections() == 0);
        finished.complete(null);
    }

    @Test
    void finishesRequestsButClosesEventStreamsAndIdleConnectionsOnShutdown() throws Exception {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        node.engine.on("GET /events", call -> call.send(STREAM)).on("POST /containers/c/wait", call -> {
            call.send(STREAM);
            closed.join();
            call.send("done");
            call.channel().close();
        });
        try (SocketChannel idle = node.send("GET /_ping HTTP/1.1\r\n\r\n");
                SocketChannel events = node.send("GET /events HTTP/1.1\r\n\r\n");
                SocketChannel waiting = node.send("POST /containers/c/wait HTTP/1.1\r\n\r\n")) {
            String _ = readUntil(Channels.newInputStream(idle), "\r\n\r\nOK");
            String _ = readUntil(Channels.newInputStream(events), "\r\n\r\n");
            String _ = readUntil(Channels.newInputStream(waiting), "\r\n\r\n");
            node.proxy.close();
            closed.complete(null);
            assertThat(readAll(idle)).isEmpty();
            assertThat(readAll(events)).isEqualTo("0\r\n\r\n");
            assertThat(readAll(waiting)).isEqualTo("done");
        }
        assertThat(Files.exists(directory.resolve(DockerSocket.FILE_NAME))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"init, already part of a swarm", "join, already part of a swarm", "leave, part of a Mure swarm"})
    void namesTheCommandThatChangesMembership(String command, String state) throws IOException {
        assertThat(node.call("POST /v1.41/swarm/" + command, "{}")).startsWith("HTTP/1.1 503 ")
                .contains(state, "mure swarm " + command);
    }
}
