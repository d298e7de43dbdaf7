package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.traffic.TestServer;
import dev.mure.v1.Domain;
import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpClient.Version;
import java.net.http.HttpResponse;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests HTTP/1 tasks that bend the protocol, or leave it for another. */
class Http1TaskTest extends HttpProxyFixture {
    private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
    private static final String NEXT_POST = "POST / HTTP/1.0\r\nHost: localhost\r\n\r\n";

    /** A task that gives /first this response, and puts the late bytes before the next one on that connection. */
    private RouteTarget sloppyTask(String response, String late) throws IOException {
        TestServer server = new TestServer(socket -> {
            String pending = "";
            while (socket.isConnected()) {
                boolean first = readHead(socket).contains(" /first ");
                write(socket, pending + (first ? response : OK));
                pending = first ? late : "";
            }
        });
        resources.add(server);
        return remote.addTask("a", server.address());
    }

    /** Pipelined, so that both requests have the same event loop and thus the same pool. */
    private String firstThen(String method, String next) throws IOException {
        return shop.exchange(method + " /first HTTP/1.1\r\nHost: localhost\r\n\r\n" + next);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            HEAD | 200 OK         | Content-Length: 7          | surplus    | ''
            HEAD | 200 OK         | Content-Length: 7          | ''         | surplus
            HEAD | 200 OK         | Transfer-Encoding: chunked | ''         | surplus
            GET  | 204 No Content | Server: sloppy             | surplus    | ''
            GET  | 204 No Content | Content-Length: 7          | ''         | surplus
            GET  | 200 OK         | Content-Length: 2          | ..surplus  | ''
            """)
    void surplusBytesDoNotReachTheNextRequest(String method, String status, String field, String body, String late)
            throws Exception {
        shop.serve(sloppyTask("HTTP/1.1 " + status + "\r\n" + field + "\r\n\r\n" + body, late));

        assertThat(firstThen(method, NEXT_POST)).startsWith("HTTP/1.1 " + status).doesNotContain("surplus")
                .endsWith("\r\n\r\nok");
        assertThat(counted().getErrors()).isZero();
    }

    @Test
    void retriesAGetThatMeetsAnUnannouncedSurplus() throws Exception {
        shop.serve(sloppyTask(OK, "surplus"));

        assertThat(firstThen("GET", "GET / HTTP/1.0\r\nHost: localhost\r\n\r\n")).doesNotContain("502")
                .endsWith("\r\n\r\nok");
        assertThat(counted().getErrors()).isZero();
    }

    @Test
    void anInterimResponseDoesNotGiveAHeadRequestABody() throws Exception {
        shop.serve(sloppyTask("HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 7\r\n\r\n", ""));

        assertThat(firstThen("HEAD", NEXT_POST)).startsWith("HTTP/1.1 103").endsWith("\r\n\r\nok");
    }

    @ParameterizedTest
    @CsvSource({"2, 200", "3, 502"})
    void acceptsARepeatedContentLengthOnlyIfItIsTheSame(int second, int status) throws Exception {
        shop.serve(sloppyTask("HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: " + second + "\r\n\r\nok", ""));

        HttpResponse<String> response = send(client(Version.HTTP_2), shop.request("/first"));

        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(response.headers().allValues("Content-Length")).hasSize(1);
    }

    /** A task that reads a body of this length, accepts any upgrade, and then echoes the body and four more bytes. */
    private RouteTarget upgradingTask(int bodyBytes) throws IOException {
        TestServer server = new TestServer(socket -> {
            Matcher upgrade = Pattern.compile("(?im)^upgrade: .*").matcher(readHead(socket));
            String body = new String(socket.getInputStream().readNBytes(bodyBytes), UTF_8);
            if (upgrade.find()) {
                write(socket, "HTTP/1.1 101 OK\r\nConnection: Upgrade\r\n" + upgrade.group() + "\r\n\r\n" + body);
                socket.getOutputStream().write(socket.getInputStream().readNBytes(4));
            } else {
                write(socket, OK);
            }
        });
        resources.add(server);
        return remote.addTask("a", server.address());
    }

    private static String upgradeRequest(String method, String protocol, String body) {
        return method + " / HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: " + protocol
                + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            HTTP | POST | tailscale-control-protocol | ''
            HTTP | POST | tcp                        | {}
            HTTP | POST | SPDY/3.1                   | ''
            H2C  | GET  | websocket                  | ''
            """)
    void relaysAnUpgrade(Domain.Protocol ofDomain, String method, String protocol, String body) throws Exception {
        shop.domain.setProtocol(ofDomain);
        shop.serve(upgradingTask(body.length()));

        try (Socket socket = shop.connect()) {
            write(socket, upgradeRequest(method, protocol, body));
            assertThat(readHead(socket)).startsWith("HTTP/1.1 101").contains("upgrade: " + protocol + "\r\n");
            write(socket, "ping");

            assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8)).isEqualTo(body + "ping");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2c", "H2C", "h2", "h2c-14", "HTTP/2.0", "websocket, h2c", "TLS/1.2"})
    void ignoresAnUpgradeThatWouldBypassTheRoutes(String protocol) throws Exception {
        shop.serve(upgradingTask(0));

        try (Socket socket = shop.connect()) {
            write(socket, upgradeRequest("GET", protocol, ""));

            assertThat(readHead(socket)).startsWith("HTTP/1.1 200");
        }
    }

    @Test
    void aBodyThatIsMissingAtTheSwitchIsNoErrorOfTheTask() throws Exception {
        shop.serve(upgradingTask(0));

        try (Socket socket = shop.connect()) {
            write(socket, upgradeRequest("POST", "tcp", "withheld").replace("withheld", ""));

            assertThat(readHead(socket)).startsWith("HTTP/1.1 502");
        }
        assertThat(revisions()).allMatch(revision -> revision.getTotal().getErrors() == 0);
    }

    @Test
    void refusesASwitchToHttp2ThatWasNotRequested() throws Exception {
        shop.serve(rawTask("a", socket -> write(socket, "HTTP/1.1 101 OK\r\nUpgrade: h2c\r\n\r\n")));

        try (Socket socket = shop.connect()) {
            write(socket, upgradeRequest("GET", "other", ""));

            assertThat(readHead(socket)).startsWith("HTTP/1.1 502");
        }
    }
}
