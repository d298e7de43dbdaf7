package dev.mure.lab.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.Polling;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class DemoWebServerTest {

    private static final String GET = "GET / HTTP/1.1\r\n\r\n";
    private static final String LAST_GET = "GET / HTTP/1.1\r\nConnection: Close\r\n\r\n";
    private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nweb\n";
    private static final String LAST_OK = "HTTP/1.1 200 OK\r\nContent-Length: 4\r\nConnection: close\r\n\r\nweb\n";

    private int port;
    private Runnable stopServer = () -> {};

    @AfterEach
    void stop() {
        stopServer.run();
    }

    @ParameterizedTest
    @ValueSource(strings = {LAST_GET, "GET / HTTP/1.0\r\n\r\n"})
    void closesUnlessTheClientUsesKeepAlive(String request) throws IOException {
        start(Map.of());

        assertThat(exchange(request)).isEqualTo(LAST_OK);
    }

    @ParameterizedTest
    @ValueSource(strings = {GET, "POST / HTTP/1.1\r\nContent-Length: 5\r\n\r\na\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\na\r\n0123456789\r\n0\r\n\r\n"})
    void servesTheNextRequestAfterABody(String request) throws IOException {
        start(Map.of());

        assertThat(exchange(request + LAST_GET)).isEqualTo(OK + LAST_OK);
    }

    @Test
    void failsEveryNthRequestExceptHealthChecks() throws IOException {
        start(Map.of("FAIL_EVERY", "2"));

        assertThat(statuses(GET + "GET /health HTTP/1.1\r\n\r\n" + GET + GET + LAST_GET))
                .containsExactly("200", "200", "500", "200", "500");
    }

    @Test
    void failsWhileTheFileExists(@TempDir Path directory) throws IOException {
        Path outage = Files.createFile(directory.resolve("outage"));
        start(Map.of("FAIL_WHILE", outage.toString()));
        assertThat(statuses(LAST_GET)).containsExactly("500");

        Files.delete(outage);

        assertThat(statuses(LAST_GET)).containsExactly("200");
    }

    @Test
    void stopWaitsForRequestsInFlightButNotForIdleConnections() throws IOException, InterruptedException {
        start(Map.of());
        try (Socket silent = send("");
                Socket idle = send(GET);
                Socket busy = send("POST / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n")) {
            assertReceives(idle, OK);
            assertReceives(busy, "HTTP/1.1 100 Continue\r\n\r\n");

            Thread stopping = new Thread(stopServer);
            stopping.start();
            Polling.until("the stop to wait", Duration.ofMinutes(1), () -> stopping.getState() == Thread.State.WAITING);
            busy.getOutputStream().write('x');

            assertReceives(busy, LAST_OK);
            stopping.join();
            assertThat(silent.getInputStream().available()).isZero();
        }
    }

    private void start(Map<String, String> environment) throws IOException {
        DemoWebServer server = new DemoWebServer("web", environment);
        port = server.port();
        stopServer = server::stop;
        DaemonThreads.start("accept", server::acceptUntilStopped);
    }

    private Socket send(String requests) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.getOutputStream().write(requests.getBytes(US_ASCII));
        return socket;
    }

    private String exchange(String requests) throws IOException {
        try (Socket socket = send(requests)) {
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }

    private List<String> statuses(String requests) throws IOException {
        return exchange(requests).lines().filter(line -> line.startsWith("HTTP/")).map(line -> line.split(" ", -1)[1])
                .toList();
    }

    private static void assertReceives(Socket socket, String expected) throws IOException {
        assertThat(new String(socket.getInputStream().readNBytes(expected.length()), US_ASCII)).isEqualTo(expected);
    }
}
