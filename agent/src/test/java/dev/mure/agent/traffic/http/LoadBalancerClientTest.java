package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.v1.Domain;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what load balancers and monitors in front of a node do differently from browsers. */
@Tag("long")
@Tag("domains")
class LoadBalancerClientTest extends HttpProxyFixture {
    private static final String HEALTH = "/.well-known/mure/health";
    private static final String REQUEST = "GET / HTTP/1.0\r\nHost: localhost\r\n\r\n";
    private static final String V2_SIGNATURE = "0d0a0d0a000d0a515549540a";

    /** Responds with the client's address. */
    private RouteTarget addressTask() throws IOException {
        return task(remote, "a", exchange -> {
            try (exchange) {
                byte[] address = exchange.getRequestHeaders().getFirst("X-Real-Ip").getBytes(UTF_8);
                exchange.sendResponseHeaders(200, address.length);
                exchange.getResponseBody().write(address);
            }
        });
    }

    private static String curl(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("curl", "-sS", "--noproxy", "*", "--insecure"));
        command.addAll(List.of(arguments));
        return run(command.toArray(String[]::new));
    }

    private String http(String path) {
        return "http://127.0.0.1:" + local.httpPorts.http() + path;
    }

    private void drain(String nodeId) {
        local.routes.accept(Routes.newBuilder()
                .addChanged(Route.newBuilder().setServiceId("node:" + nodeId).setDrainedNodeId(nodeId)).build())
                .orElseThrow().join();
    }

    @Test
    void answersAHealthCheckForAnyHostUntilTheNodeIsDrained() throws Exception {
        shop.domain.setTls(Domain.Tls.AUTO).setBasicAuth("users");
        shop.serve();
        drain("there");

        for (String host : List.of("", "Host: \r\n", "Host: 10.0.0.1:80\r\n", "Host: localhost\r\n")) {
            assertThat(shop.exchange("GET " + HEALTH + " HTTP/1.0\r\n" + host + "\r\n")).startsWith("HTTP/1.1 200");
        }
        assertThat(shop.exchange("GET / HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 400");
        drain("here");
        assertThat(shop.exchange("HEAD " + HEALTH + "?a HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 503");
        assertThat(shop.exchange(REQUEST)).startsWith("HTTP/1.1 308");
    }

    @Test
    void servesTlsWithoutAServerName() throws Exception {
        shop.host.clearCertificate();
        shop.serve(echoTask(remote, "a"));
        String url = "https://127.0.0.1:" + shop.httpsPort();

        assertThat(curl(url + HEALTH)).isEqualTo("ok\n");
        assertThat(curl("-H", "Host: localhost", url)).isEqualTo("a");
    }

    @Test
    void servesHttp2WithoutTls() throws Exception {
        shop.serve(echoTask(remote, "a"));

        assertThat(curl("--http2-prior-knowledge", "-H", "Host: localhost", "-d", "!", "-w", " %{http_version}",
                http("/"))).isEqualTo("a! 2");
    }

    private void acceptProxyProtocolFrom(String range) throws IOException {
        shop.host.addTrustedProxies(range).setProxyProtocol(true);
        shop.serve(addressTask());
    }

    private static String header(String text) {
        return text.startsWith("PROXY")
                ? text + "\r\n"
                : new String(HexFormat.of().parseHex(V2_SIGNATURE + text.replace(" ", "")), ISO_8859_1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            PROXY TCP4 192.0.2.7 10.0.0.1 4711 80                                                  | 192.0.2.7
            PROXY TCP6 2001:db8::7 2001:db8::1 4711 80                                             | 2001:db8::7
            PROXY UNKNOWN                                                                          | 127.0.0.1
            21 11 000c c0000207 0a000001 1267 0050                                                 | 192.0.2.7
            21 11 0011 c0000207 0a000001 1267 0050 04 0002 0000                                    | 192.0.2.7
            21 21 0024 20010db8000000000000000000000007 20010db8000000000000000000000001 1267 0050 | 2001:db8::7
            20 00 0000                                                                             | 127.0.0.1
            """)
    void takesTheClientFromTheProxyProtocol(String header, String client) throws Exception {
        acceptProxyProtocolFrom("127.0.0.1");

        assertThat(shop.exchange(header(header) + REQUEST)).endsWith("\r\n\r\n" + client);
        try (Socket plain = new Socket(InetAddress.getLoopbackAddress(), shop.httpsPort())) {
            plain.setTcpNoDelay(true);
            for (byte next : header(header).getBytes(ISO_8859_1)) {
                plain.getOutputStream().write(next);
            }
            Socket tls = shop.startTls(plain);
            write(tls, REQUEST);
            assertThat(readAll(tls)).endsWith("\r\n\r\n" + client);
        }
    }

    @Test
    void theProxyProtocolIsOptionalAndItsClientIsNotTrusted() throws Exception {
        acceptProxyProtocolFrom("127.0.0.1");
        String claim = "GET / HTTP/1.0\r\nHost: localhost\r\nX-Forwarded-For: 203.0.113.9\r\n\r\n";

        assertThat(shop.exchange(claim)).endsWith("203.0.113.9");
        assertThat(shop.exchange(header("PROXY TCP4 192.0.2.7 10.0.0.1 4711 80") + claim)).endsWith("192.0.2.7");
        for (String withoutClient : List.of("PROXY UNKNOWN", "20 00 0000", "21 00 0000",
                "21 12 000c c0000207 0a000001 1267 0050", "21 31 00d8" + "00".repeat(216))) {
            assertThat(shop.exchange(header(withoutClient) + claim)).as(withoutClient).endsWith("127.0.0.1");
        }
        assertThat(curl("--haproxy-protocol", "--http2-prior-knowledge", "-H", "Host: localhost", http("/")))
                .isEqualTo("127.0.0.1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"PROXY TCP4 proxy.test 10.0.0.1 4711 80", "PROXY TCP4 192.0.2.7", "21 11 0004 c0000207",
        "31 11 000c c0000207 0a000001 1267 0050"})
    void closesAConnectionWithAMalformedHeader(String header) throws Exception {
        acceptProxyProtocolFrom("127.0.0.1");

        assertThat(shop.exchange(header(header) + REQUEST)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.0/8, true", "127.0.0.1, false"})
    void refusesTheProxyProtocolUnlessItIsOnAndThePeerIsTrusted(String range, boolean on) throws Exception {
        shop.host.addTrustedProxies(range).setProxyProtocol(on);
        shop.serve(addressTask());

        assertThat(shop.exchange(header("PROXY TCP4 192.0.2.7 10.0.0.1 4711 80") + REQUEST))
                .startsWith("HTTP/1.1 400");
    }

    private static String readAll(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void respondsToAClientThatHalfCloses(boolean overTls) throws Exception {
        shop.serve(echoTask(remote, "a"));
        String post = "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n";

        try (Socket plain = overTls ? new Socket(InetAddress.getLoopbackAddress(), shop.httpsPort()) : shop.connect()) {
            Socket socket = overTls ? shop.startTls(plain) : plain;
            write(socket, post + "!" + post + "?");
            plain.shutdownOutput();

            assertThat(readAll(socket)).containsSubsequence("200 OK", "!", "200 OK", "?").endsWith("0\r\n\r\n");
        }
    }

    @Test
    void aHalfClosedRequestDoesNotWaitForATask() throws Exception {
        shop.route.setTasksExpected(true);
        shop.serve();

        try (Socket socket = shop.connect()) {
            write(socket, "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n!");
            socket.shutdownOutput();
            socket.setSoTimeout(20_000); // Other requests wait for 30 s.

            assertThat(readAll(socket)).startsWith("HTTP/1.1 503");
        }
    }

    @ParameterizedTest
    @CsvSource({"200, 0", "500, 1"})
    void judgesTheResponseToAClientThatHalfCloses(int status, long errors) throws Exception {
        shop.serve(rawTask("a", socket -> write(socket, "HTTP/1.0 " + status + " Status\r\n\r\n")));

        try (Socket socket = shop.connect()) {
            write(socket, REQUEST);
            socket.shutdownOutput();
            assertThat(readAll(socket)).startsWith("HTTP/1.1 " + status);
        }

        assertThat(awaitSettled().getJudged()).extracting(RequestCounts::getRequests, RequestCounts::getErrors)
                .containsExactly(1L, errors);
    }

    @Test
    void forwardsAHalfCloseAfterAnUpgrade() throws Exception {
        shop.serve(rawTask("a", socket -> {
            write(socket, "HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
            write(socket, "got " + readAll(socket));
        }));

        try (Socket socket = shop.connect()) {
            write(socket, "POST / HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
            readHead(socket);
            write(socket, "input");
            socket.shutdownOutput();

            assertThat(readAll(socket)).isEqualTo("got input");
        }
    }

    @Test
    void cancelsTheRequestOfAClientThatLeavesLater() throws Exception {
        CountDownLatch cancelled = new CountDownLatch(1);
        shop.serve(rawTask("a", socket -> {
            try {
                readAll(socket);
            } finally {
                cancelled.countDown();
            }
        }));

        try (Socket socket = shop.connect()) {
            write(socket, REQUEST);
            awaitPending();
            socket.setSoTimeout(Math.toIntExact(HttpLimits.HALF_CLOSE_WINDOW.toMillis()));
            assertThatThrownBy(socket.getInputStream()::read).isInstanceOf(SocketTimeoutException.class);
        }

        // Sooner than any timeout.
        assertThat(cancelled.await(30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void addsADateUnlessTheTaskHasSentOne() throws Exception {
        String own = "Sun, 06 Nov 1994 08:49:37 GMT";
        Queue<String> fields = new ConcurrentLinkedQueue<>(List.of("Date: " + own + "\r\n", ""));
        shop.serve(rawTask("a", socket -> write(socket, "HTTP/1.0 204 No Content\r\n" + fields.remove() + "\r\n")));
        HttpClient client = client(Version.HTTP_2);
        Instant start = Instant.now().minusSeconds(1);

        assertThat(send(client, shop.request("/")).headers().allValues("Date")).containsExactly(own);
        for (String path : List.of("/", HEALTH)) {
            String date = send(client, shop.request(path)).headers().firstValue("Date").orElseThrow();
            assertThat(DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from)).isBetween(start, Instant.now());
        }
    }
}
