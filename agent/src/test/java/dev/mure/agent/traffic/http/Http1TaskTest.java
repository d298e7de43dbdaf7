package dev.mure.agent.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.traffic.TestServer;
import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.net.http.HttpClient.Version;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests HTTP/1 tasks that bend the protocol, or leave it for another. */
class Http1TaskTest extends ProxyFixture {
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
}
