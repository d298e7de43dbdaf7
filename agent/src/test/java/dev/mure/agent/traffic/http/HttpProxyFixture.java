package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import dev.mure.agent.network.HostCommandRunner;
import dev.mure.agent.traffic.TestNodes;
import dev.mure.agent.traffic.TestNodes.TestNode;
import dev.mure.agent.traffic.TestServer;
import dev.mure.lab.FreePorts;
import dev.mure.v1.CountRequests;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RevisionRequests;
import dev.mure.v1.RouteTarget;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** Two nodes, of which {@link #local} serves the domain {@link #shop}, and tasks to put behind it. */
@Timeout(180)
abstract class HttpProxyFixture {
    final TestNodes cluster = new TestNodes();
    final List<AutoCloseable> resources = new ArrayList<>();
    TestNode local;
    TestNode remote;
    TestDomain shop;

    @BeforeEach
    void startNodes() throws Exception {
        resources.add(cluster);
        local = cluster.node("here");
        remote = cluster.node("there");
        shop = new TestDomain(local);
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable resource : resources.reversed()) {
            resource.close();
        }
    }

    RouteTarget task(TestNode node, String id, HttpHandler handler) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100);
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.createContext("/", handler);
        server.start();
        resources.add(() -> server.stop(0));
        return node.addTask(id, server.getAddress());
    }

    /** Responds with its name, then the request's body as it arrives. */
    RouteTarget echoTask(TestNode node, String name) throws IOException {
        return task(node, name, exchange -> {
            try (exchange) {
                byte[] body = exchange.getRequestBody().readAllBytes();
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(name.getBytes(UTF_8));
                exchange.getResponseBody().write(body);
            }
        });
    }

    /** A task that gets each connection after the head of its first request. */
    RouteTarget rawTask(String id, TestServer.Handler handler) throws IOException {
        TestServer server = new TestServer(socket -> {
            readHead(socket);
            handler.handle(socket);
        });
        resources.add(server);
        return remote.addTask(id, server.address());
    }

    static String readHead(Socket socket) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = socket.getInputStream().read();
            if (next < 0) {
                throw new EOFException(head.toString());
            }
            head.append((char) next);
        }
        return head.toString();
    }

    static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(ISO_8859_1));
    }

    HttpClient client(Version version) {
        HttpClient client = shop.client(version);
        resources.add(client::shutdownNow);
        return client;
    }

    static HttpResponse<String> send(HttpClient client, HttpRequest.Builder request) throws Exception {
        return client.send(request.build(), BodyHandlers.ofString());
    }

    /** Runs a program that must succeed, and returns its output. Skips the test if it is not installed. */
    static String run(String... command) throws IOException, InterruptedException {
        assumeTrue(HostCommandRunner.onHost().isInstalled(command[0]), "needs " + command[0]);
        Process process = new ProcessBuilder(Stream.concat(Stream.of("timeout", "150"), Stream.of(command)).toList())
                .redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    static RouteTarget refusingTask(TestNode node, String id) {
        return node.addTask(id, new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next()));
    }

    static RouteTarget ofRevision(long revision, RouteTarget task) {
        return task.toBuilder().setRevision(revision).build();
    }

    List<RevisionRequests> revisions() {
        return local.proxy.countRequests(CountRequests.getDefaultInstance()).getRevisionsList();
    }

    RequestCounts counted() {
        return revisions().getFirst().getTotal();
    }

    void awaitPending() {
        await().atMost(TestDomain.TIMEOUT).pollInterval(Duration.ofMillis(10))
                .until(() -> revisions().stream().anyMatch(counts -> counts.getPending() == 1));
    }

    /** Returns the counts of the only revision, once none of its requests is pending. */
    RevisionRequests awaitSettled() {
        await().atMost(TestDomain.TIMEOUT).until(() -> revisions().getFirst().getPending() == 0);
        return revisions().getFirst();
    }
}
