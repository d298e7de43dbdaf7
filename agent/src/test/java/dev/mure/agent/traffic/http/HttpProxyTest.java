package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.traffic.TestNodes.TestNode;
import dev.mure.agent.traffic.connections.FileDescriptorBudget;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RevisionRequests;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests requests to a domain over real sockets, with the task on another node. */
@Tag("long")
@Tag("domains")
class HttpProxyTest extends HttpProxyFixture {

    @ParameterizedTest
    @EnumSource
    void balancesTheRequestsOfOneConnectionOverAllTasks(Version version) throws Exception {
        shop.serve(echoTask(local, "a"), echoTask(remote, "b"));
        HttpClient client = client(version);

        List<String> bodies = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            HttpResponse<String> response = send(client, shop.request("/").POST(BodyPublishers.ofString("!")));
            assertThat(response.version()).isEqualTo(version);
            bodies.add(response.body());
        }

        assertThat(bodies).containsExactlyInAnyOrder("a!", "b!", "a!", "b!");
        assertThat(send(client, shop.request("/").HEAD()).body()).isEmpty();
        assertThat(send(client, shop.request("/").expectContinue(true).PUT(BodyPublishers.ofString("?"))).body())
                .endsWith("?");
        assertThat(send(client, shop.request('/' + "u".repeat(6_000)).header("Cookie", "c=" + "c".repeat(12_000)))
                .statusCode()).isEqualTo(200);
    }

    /** The sender must stall while the receiver does not read. Without TLS, which is slow in the JDK's client. */
    @Test
    void streamsLargeBodiesWithBackpressure() throws Exception {
        long size = 100 << 20;
        AtomicLong uploaded = new AtomicLong();
        AtomicLong downloaded = new AtomicLong();
        CompletableFuture<Void> taskMayRead = new CompletableFuture<>();
        shop.serve(task(remote, "a", exchange -> {
            try (exchange) {
                taskMayRead.join();
                long received = exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
                exchange.sendResponseHeaders(200, received);
                zeros(received, downloaded).transferTo(exchange.getResponseBody());
            }
        }));

        var response = client(Version.HTTP_1_1).sendAsync(
                HttpRequest.newBuilder(URI.create("http://localhost:" + local.httpPorts.http()))
                        .POST(BodyPublishers.ofInputStream(() -> zeros(size, uploaded))).build(),
                BodyHandlers.ofInputStream());

        assertThat(awaitStall(uploaded)).isLessThan(size);
        taskMayRead.complete(null);
        try (InputStream body = response.get().body()) {
            assertThat(awaitStall(downloaded)).isLessThan(size);
            assertThat(body.transferTo(OutputStream.nullOutputStream())).isEqualTo(size);
        }
    }

    private static InputStream zeros(long size, AtomicLong produced) {
        return new InputStream() {
            @Override
            public int read() {
                return read(new byte[1], 0, 1) < 0 ? -1 : 0;
            }

            @Override
            public int read(byte[] buffer, int offset, int length) {
                int count = (int) Math.min(length, size - produced.get());
                produced.addAndGet(count);
                return count == 0 ? -1 : count;
            }
        };
    }

    private static long awaitStall(AtomicLong progress) {
        AtomicLong last = new AtomicLong();
        await().atMost(TestDomain.TIMEOUT).pollInterval(Duration.ofMillis(500))
                .until(() -> progress.get() > 0 && last.getAndSet(progress.get()) == progress.get());
        return progress.get();
    }

    @ParameterizedTest
    @EnumSource
    void deliversEventsAsTheyAreSentAndNeverCompletesATruncatedResponse(Version version) throws Exception {
        CountDownLatch received = new CountDownLatch(1);
        shop.serve(rawTask("a", socket -> {
            write(socket, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n8\r\ndata: 1\n\r\n");
            received.await();
        }));

        InputStream events = client(version).send(shop.request("/").build(), BodyHandlers.ofInputStream()).body();

        assertThat(new String(events.readNBytes(8), UTF_8)).isEqualTo("data: 1\n");
        received.countDown();
        assertThatThrownBy(events::read).isInstanceOf(IOException.class);
        assertThat(counted()).extracting(RequestCounts::getRequests, RequestCounts::getErrors).containsExactly(1L, 1L);
    }

    @Test
    void framesAResponseThatEndsWithItsConnection() throws Exception {
        shop.serve(rawTask("a", socket -> write(socket, "HTTP/1.0 200 OK\n\nhello")));

        String pipelined = Stream.of("GET /1 HTTP/1.1", "HEAD /2 HTTP/1.1", "GET /3 HTTP/1.0")
                .map(line -> line + "\r\nHost: localhost\r\n\r\n").collect(Collectors.joining());

        assertThat(shop.exchange(pipelined).replaceAll("date: .*\r\n", "").split("\r\n")).containsExactly(
                "HTTP/1.1 200 OK", "transfer-encoding: chunked", "", "5", "hello", "0", "",
                "HTTP/1.1 200 OK", "",
                "HTTP/1.1 200 OK", "connection: close", "", "hello");
    }

    @Test
    void refusesAmbiguousAndOversizedRequests() throws Exception {
        shop.serve(echoTask(remote, "a"));
        String post = "POST / HTTP/1.1\r\nHost: localhost\r\n";
        String chunks = "\r\n0\r\n\r\n";
        Map<String, Integer> statuses = Map.ofEntries(
                Map.entry(post + "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n" + chunks, 400),
                Map.entry(post + "Content-Length: 0\r\nContent-Length: 5\r\n" + chunks, 400),
                Map.entry(post + "Content-Length: +5\r\n" + chunks, 400),
                Map.entry(post + "Transfer-Encoding: gzip, chunked\r\n" + chunks, 400),
                Map.entry(post + "Transfer-Encoding: identity\r\n" + chunks, 400),
                Map.entry(post + "Transfer-Encoding : chunked\r\n" + chunks, 400),
                Map.entry(post + "A: b\nTransfer-Encoding: chunked\r\n" + chunks, 400),
                Map.entry(post + "Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n0\r\n\r\n", 400),
                Map.entry(post + "Transfer-Encoding: chunked\r\n\r\n1;\na\r\n0\r\n\r\n", 400),
                Map.entry(post + "Host: localhost\r\n\r\n", 400),
                Map.entry("POST / HTTP/1.0\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n" + chunks, 400),
                Map.entry("GET / HTTP/1.1\r\n\r\n", 400),
                Map.entry("GET /" + "a".repeat(HttpLimits.REQUEST_LINE_BYTES) + " HTTP/1.1\r\n\r\n", 414),
                Map.entry(post + "A: " + "a".repeat(HttpLimits.HEADER_BYTES) + "\r\n\r\n", 431),
                Map.entry(post + "A: b\r\n".repeat(1_000) + "\r\n", 431));

        for (var request : statuses.entrySet()) {
            assertThat(shop.exchange(request.getKey() + "GET /smuggled HTTP/1.1\r\nHost: localhost\r\n\r\n"))
                    .as("%.200s", request.getKey()).startsWith("HTTP/1.1 " + request.getValue())
                    .containsOnlyOnce("HTTP/1.1");
        }
    }

    @Test
    void retriesAnUnansweredRequestOnlyIfThatIsSafe() throws Exception {
        shop.serve(rawTask("crashes", _ -> {}), echoTask(remote, "b"));
        HttpClient client = client(Version.HTTP_2);

        Set<Integer> gets = new HashSet<>();
        Set<Integer> posts = new HashSet<>();
        for (int i = 0; i < 4; i++) {
            gets.add(send(client, shop.request("/")).statusCode());
        }
        for (int i = 0; i < 4; i++) {
            posts.add(send(client, shop.request("/").POST(BodyPublishers.ofString("!"))).statusCode());
        }

        assertThat(gets).containsExactly(200);
        assertThat(posts).containsExactlyInAnyOrder(200, 502);
    }

    @Test
    void anUnsentRequestTriesTheNextTaskOrWaitsForOne() throws Exception {
        RouteTarget refusing = refusingTask(remote, "refuses");
        HttpClient client = client(Version.HTTP_1_1);
        shop.serve();
        assertThat(send(client, shop.request("/")).statusCode()).isEqualTo(503);

        shop.route.setTasksExpected(true);
        shop.serve(refusing);
        var waiting = client.sendAsync(shop.request("/").POST(BodyPublishers.ofString("!")).build(),
                BodyHandlers.ofString());
        shop.serve(refusing, echoTask(remote, "b"));

        assertThat(waiting.get().body()).isEqualTo("b!");
    }

    @Test
    void timesOutATaskThatDoesNotRespond() throws Exception {
        shop.domain.getTimeoutBuilder().setNanos(200_000_000);
        shop.serve(rawTask("a", socket -> socket.getInputStream().readAllBytes()));

        assertThat(send(client(Version.HTTP_2), shop.request("/")).statusCode()).isEqualTo(504);
        assertThat(awaitSettled().getTotal().getErrors()).isEqualTo(1);
        assertThat(shop.exchange("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nslow"))
                .startsWith("HTTP/1.1 408");
        assertThat(awaitSettled().getTotal().getErrors()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRefusedConnectionIsAnErrorOfItsRevisionAlthoughARetrySavesTheRequest(boolean onOtherNode) throws Exception {
        TestNode node = onOtherNode ? remote : local;
        shop.route.getShareBuilder().setRevision(2).setFraction(1);
        shop.serve(ofRevision(1, echoTask(remote, "old")), ofRevision(2, refusingTask(node, "new-1")),
                ofRevision(2, refusingTask(node, "new-2")));
        HttpClient client = client(Version.HTTP_2);

        for (int i = 0; i < 3; i++) {
            assertThat(send(client, shop.request("/")).body()).isEqualTo("old");
        }

        assertThat(revisions()).extracting(RevisionRequests::getRevision, counts -> counts.getJudged().getRequests(),
                counts -> counts.getJudged().getErrors())
                .containsExactlyInAnyOrder(tuple(1L, 3L, 0L), tuple(2L, 3L, 3L));
    }

    @Test
    void aNodeThatCannotBeConnectedToBlamesNoRevision() throws Exception {
        shop.route.getShareBuilder().setRevision(2).setFraction(1);
        shop.serve(ofRevision(1, echoTask(local, "old")), ofRevision(2, echoTask(remote, "new")));
        remote.proxy.stopAccepting(TestDomain.TIMEOUT);

        assertThat(send(client(Version.HTTP_2), shop.request("/")).body()).isEqualTo("old");
        assertThat(revisions()).extracting(RevisionRequests::getRevision).containsExactly(1L);
    }

    @Test
    void anAbandonedRequestIsNoSuccessAndAnErrorOnlyAfterFiveSeconds() throws Exception {
        shop.serve(rawTask("a", socket -> socket.getInputStream().readAllBytes()));

        try (Socket impatient = shop.connect()) {
            write(impatient, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
            awaitPending();
            impatient.setSoLinger(true, 0); // An early FIN would be a half-close.
        }
        assertThat(awaitSettled().getJudged()).isEqualTo(RequestCounts.getDefaultInstance());
        assertThat(counted().getRequests()).isEqualTo(1);

        abandonAfterFiveSeconds(() -> {});
        assertThat(awaitSettled().getJudged()).extracting(RequestCounts::getRequests, RequestCounts::getErrors)
                .containsExactly(1L, 1L);
    }

    @Test
    void theSilenceOfAnUnreachableNodeBlamesNoRevision() throws Exception {
        shop.serve(rawTask("a", socket -> socket.getInputStream().readAllBytes()));

        abandonAfterFiveSeconds(() -> remote.proxy.stopAccepting(TestDomain.TIMEOUT));

        assertThat(awaitSettled().getJudged()).isEqualTo(RequestCounts.getDefaultInstance());
    }

    private void abandonAfterFiveSeconds(ThrowingCallable onceSent) throws IOException {
        try (Socket socket = shop.connect()) {
            write(socket, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
            awaitPending();
            assertThatCode(onceSent).doesNotThrowAnyException();
            socket.setSoTimeout(5_000);
            assertThatThrownBy(socket.getInputStream()::read).isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void closesIdleConnectionsToATaskThatLeavesTheRoutes() throws Exception {
        CountDownLatch closed = new CountDownLatch(1);
        shop.serve(rawTask("a", socket -> {
            write(socket, "HTTP/1.1 204 No Content\r\n\r\n");
            socket.getInputStream().readAllBytes();
            closed.countDown();
        }));
        assertThat(send(client(Version.HTTP_2), shop.request("/")).statusCode()).isEqualTo(204);

        shop.serve(echoTask(remote, "b"));

        // Sooner than the idle timeout.
        assertThat(closed.await(20, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void relaysAWebSocketInBothDirections() throws Exception {
        shop.serve(rawTask("a", socket -> {
            write(socket, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                    + "Sec-WebSocket-Accept: key\r\n\r\nfirst ");
            socket.getOutputStream().write(socket.getInputStream().readNBytes(4));
        }));

        try (Socket socket = shop.connect()) {
            write(socket, "GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n");
            assertThat(readHead(socket)).startsWith("HTTP/1.1 101").containsIgnoringCase("upgrade: websocket");
            shop.serve();
            write(socket, "ping");

            assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8)).isEqualTo("first ping");
        }
    }

    /** A task that begins a response, and records how its connection ends. */
    private RouteTarget streamingTask(String head, CompletableFuture<String> end) throws IOException {
        return rawTask("a", socket -> {
            write(socket, head);
            try {
                socket.getInputStream().readAllBytes();
                end.complete("closed");
            } catch (SocketException e) {
                end.complete("reset");
            }
        });
    }

    private void blockSuccessor(String taskId) {
        shop.route.addBlockingTaskIds(taskId).setTasksExpected(true);
        shop.serve();
    }

    @ParameterizedTest
    @EnumSource
    void endsTheEventStreamsOfATaskThatBlocksItsSuccessor(Version version) throws Exception {
        CompletableFuture<String> taskSide = new CompletableFuture<>();
        shop.serve(streamingTask("""
                HTTP/1.1 200 OK\r
                Content-Type: text/event-stream; charset=utf-8\r
                Transfer-Encoding: chunked\r
                \r
                8\r
                data: 1
                \r
                """, taskSide));
        HttpClient client = client(version);
        InputStream events = client.send(shop.request("/").build(), BodyHandlers.ofInputStream()).body();
        assertThat(new String(events.readNBytes(8), UTF_8)).isEqualTo("data: 1\n");

        blockSuccessor("a");

        assertThat(events.read()).isEqualTo(-1);
        assertThat(taskSide.get()).isEqualTo("reset");
        var reconnected = client.sendAsync(shop.request("/").build(), BodyHandlers.ofString());
        shop.serve(echoTask(remote, "b"));
        assertThat(reconnected.get().body()).isEqualTo("b");
        assertThat(counted().getErrors()).isZero();
    }

    @Test
    void closesAWebSocketThatOpensAfterItsTaskBeganToBlock() throws Exception {
        CountDownLatch blocking = new CountDownLatch(1);
        shop.serve(rawTask("a", socket -> {
            blocking.await();
            write(socket, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n");
            socket.getInputStream().readAllBytes();
        }));

        try (Socket socket = shop.connect()) {
            write(socket, "GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n");
            awaitPending();
            blockSuccessor("a");
            blocking.countDown();

            assertThat(readHead(socket)).startsWith("HTTP/1.1 101");
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void aBlockingTaskKeepsItsOtherRequestsAndIsNotBlamedForItsStop() throws Exception {
        CountDownLatch blocking = new CountDownLatch(1);
        CountDownLatch stopped = new CountDownLatch(1);
        shop.serve(rawTask("a", socket -> {
            write(socket, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n");
            blocking.await();
            write(socket, "1\r\nb\r\n");
            stopped.await();
        }));
        InputStream download =
                client(Version.HTTP_2).send(shop.request("/").build(), BodyHandlers.ofInputStream()).body();

        blockSuccessor("a");
        blocking.countDown();

        assertThat(new String(download.readNBytes(2), UTF_8)).isEqualTo("ab");
        stopped.countDown();
        assertThatThrownBy(download::read).isInstanceOf(IOException.class);
        assertThat(counted().getErrors()).isZero();
    }

    @Test
    void aRequestWaitsLongerForATaskThanAConnectionToAPublishedPort() throws Exception {
        blockSuccessor("a");

        var waiting = client(Version.HTTP_2).sendAsync(shop.request("/").build(), BodyHandlers.ofString());

        assertThatThrownBy(() -> waiting.get(12, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        shop.serve(echoTask(remote, "b"));
        assertThat(waiting.get().body()).isEqualTo("b");
    }

    @Test
    void requiresAPasswordFromTheHtpasswdFile() throws Exception {
        shop.domain.setBasicAuth("users");
        shop.host.addPasswordsBuilder().setName("users").setData(ByteString.copyFromUtf8("""
                ann:$2y$04$QOBnzbW3wc9EZmQhRbPFB.IX8GVbO2SUuED2ngARWYYRuYb5JgkuC
                bob:$apr1$.dLrSSI/$ZQJz/bG8oNFR7deOXMHfz0
                """));
        shop.serve(echoTask(remote, "a"));
        HttpClient client = client(Version.HTTP_2);

        Map<String, Integer> statuses = new HashMap<>();
        for (String login : List.of("ann:sé:cret", "bob:tuna", "ann:tuna", "bob:", "bob", "eve:tuna")) {
            statuses.put(login, send(client, shop.request("/").header("Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)))).statusCode());
        }

        assertThat(statuses).isEqualTo(Map.of("ann:sé:cret", 200, "bob:tuna", 200, "ann:tuna", 401, "bob:", 401, "bob",
                401, "eve:tuna", 401));
        assertThat(send(client, shop.request("/")).headers().firstValue("WWW-Authenticate")).isPresent();
    }

    @Test
    void requiresThePasswordOfAPathInAnotherSpellingToo() throws Exception {
        shop.route.addDomains(shop.domain.clone().setPath("/admin").setBasicAuth("users"));
        shop.host.addPasswordsBuilder().setName("users")
                .setData(ByteString.copyFromUtf8("bob:$apr1$.dLrSSI/$ZQJz/bG8oNFR7deOXMHfz0"));
        shop.serve(echoTask(remote, "a"));
        HttpClient client = client(Version.HTTP_2);

        assertThat(send(client, shop.request("/")).statusCode()).isEqualTo(200);
        assertThat(send(client, shop.request("/Admin")).headers().firstValue("WWW-Authenticate").orElseThrow())
                .startsWith("Basic realm=\"localhost/admin\"");
        assertThat(send(client, shop.request("/Admin").header("Authorization",
                "Basic " + Base64.getEncoder().encodeToString("bob:tuna".getBytes(UTF_8)))).body()).isEqualTo("a");
    }

    @Test
    void dividesRequestsByShareAndKeepsAStickyVisitorOnItsRevision() throws Exception {
        RouteTarget[] targets = {echoTask(local, "old").toBuilder().setRevision(1).build(),
            echoTask(local, "new").toBuilder().setRevision(2).build()};
        shop.domain.setSticky(true);
        shop.route.getShareBuilder().setRevision(2).setFraction(0.2);
        shop.serve(targets);
        HttpClient client = client(Version.HTTP_2);

        assertThat(send(client, shop.request("/")).headers().firstValue("Set-Cookie").orElseThrow())
                .matches("mure_visitor=[0-9a-f]{16}; .*Secure");
        List<String> revisions = visit(client);
        assertThat(Collections.frequency(revisions, "new")).isBetween(4, 16);
        assertThat(visit(client)).isEqualTo(revisions);
        shop.route.getShareBuilder().setFraction(0);
        shop.serve(targets);
        assertThat(visit(client)).containsOnly("old");
    }

    private List<String> visit(HttpClient client) {
        return IntStream.range(0, 50)
                .mapToObj(id -> shop.request("/").header("Cookie", "a=b; mure_visitor=%016x".formatted(id)).build())
                .map(request -> client.sendAsync(request, BodyHandlers.ofString())).toList().stream()
                .map(response -> response.join().body()).toList();
    }

    @Test
    void aStoppingAgentResponsesOneMoreRequestAndThenHasItsClientsReconnect() throws Exception {
        shop.serve(rawTask("a", socket -> write(socket, "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")));
        assertThat(send(client(Version.HTTP_2), shop.request("/")).statusCode()).isEqualTo(204);

        try (Socket keepAlive = shop.connect()) {
            write(keepAlive, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
            assertThat(readHead(keepAlive)).doesNotContain("close");
            write(keepAlive, "POST / HTTP/1.1\r\nHost: localhost\r\n");
            local.proxy.closePorts();
            write(keepAlive, "\r\n");

            assertThat(readHead(keepAlive)).startsWith("HTTP/1.1 204").contains("connection: close");
        }
        local.proxy.awaitDrained(TestDomain.TIMEOUT);
        assertThat(local.proxy.openConnections()).isZero();
    }

    @Test
    void aStoppingAgentIsLeftByTheConnectionsThatOtherNodesRetain() throws Exception {
        shop.serve(echoTask(remote, "a"));
        assertThat(send(client(Version.HTTP_2), shop.request("/")).body()).isEqualTo("a");
        assertThat(remote.proxy.openConnections()).isEqualTo(1);

        remote.proxy.stopAccepting(TestDomain.TIMEOUT);
        remote.proxy.awaitDrained(Duration.ofSeconds(20)); // Sooner than the idle timeout.

        assertThat(remote.proxy.openConnections()).isZero();
    }

    @Test
    void refusesConnectionsBeyondTheLimitAndRecovers() throws Exception {
        TestDomain small =
                new TestDomain(cluster.node("small", TransparentReturnPath.NONE, new FileDescriptorBudget(32)));
        small.serve(echoTask(remote, "a"));
        String request = "GET / HTTP/1.0\r\nHost: localhost\r\n\r\n";

        List<Socket> flood = new ArrayList<>();
        await().atMost(TestDomain.TIMEOUT).until(() -> {
            try {
                flood.add(small.connect());
                return small.exchange(request).isEmpty();
            } catch (SocketException reset) {
                return true;
            }
        });
        for (Socket socket : flood) {
            socket.close();
        }

        await().atMost(TestDomain.TIMEOUT).ignoreExceptions()
                .until(() -> small.exchange(request).endsWith("\r\n\r\na"));
    }

    @Test
    void aHungServiceLeavesConnectionsToTheOthers() throws Exception {
        TestNode node = cluster.node("small", TransparentReturnPath.NONE, new FileDescriptorBudget(800));
        TestDomain small = new TestDomain(node);
        Semaphore received = new Semaphore(0);
        small.route.setServiceName("hung");
        small.serve(rawTask("a", socket -> {
            received.release();
            socket.getInputStream().readAllBytes();
        }));
        node.routes
                .accept(Routes.newBuilder().addChanged(Route.newBuilder().setServiceId("other").setServiceName("other")
                        .addDomains(small.domain.clone().setPath("/other")).addTargets(echoTask(remote, "b"))).build())
                .orElseThrow().join();

        for (int i = 0; i < 120; i++) {
            Socket socket = small.connect();
            resources.add(socket);
            write(socket, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
            received.acquire(i < 90 ? 1 : 0);
        }

        assertThat(small.exchange("GET /other HTTP/1.0\r\nHost: localhost\r\n\r\n")).endsWith("\r\n\r\nb");
        assertThat(received.availablePermits()).isZero();
    }

    @Test
    void aNameWithoutACertificateFailsTheHandshakeWithItsReason() throws Exception {
        shop.host.clearCertificate();
        shop.serve(echoTask(remote, "a"));

        assertThatThrownBy(() -> send(client(Version.HTTP_2), shop.request("/")))
                .hasMessageContaining("unrecognized_name");
    }
}
