package dev.mure.agent.task.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.health.HealthCheckResult;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.HealthProbe;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProbeClientTest {

    private static final HealthProbe TCP = HealthProbe.newBuilder().setPort(8080).build();
    private static final HealthProbe HTTP = TCP.toBuilder().setHttpPath("/up?full=1").build();
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** In a response, {@code ~} stands for a line break. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            HTTP/1.1 200 OK~Content-Length: 2~~ok               |
            HTTP/1.0 204~~                                      |
            HTTP/1.1 200 OK~no colon~~                          |
            HTTP/1.1 304 Not Modified~~                         |
            HTTP/1.1 103 Early Hints~Link: x~~HTTP/1.1 200 OK~~ |
            HTTP/1.1 100 Continue~~HTTP/1.1 500 Oops~~          | status 500
            HTTP/1.1 404 Not Found~~                            | status 404
            SSH-2.0-OpenSSH~                                    | the response is not HTTP/1.1
            HTTP/1.1 20                                         | the connection was closed without an HTTP response
            HTTP/1.1 200                                        | the connection was closed without an HTTP response
            HTTP/1.1 100 Continue~~                             | the connection was closed without an HTTP response
            ''                                                  | the connection was closed without an HTTP response
            """)
    void theFinalStatusDecides(String response, @Nullable String failure) throws IOException {
        try (ScriptedServer server = new ScriptedServer(response.replace("~", "\r\n"))) {
            assertThat(ProbeClient.probe(HTTP, server.address(), TIMEOUT)).isEqualTo(failure == null
                    ? HealthCheckResult.passed("")
                    : HealthCheckResult.failed(new FailedCheck(failure, ""),
                            "GET /up?full=1 on port 8080: " + failure));
            assertThat(server.requests()).containsExactly(List.of("GET /up?full=1 HTTP/1.1", "Host: localhost:8080",
                    "User-Agent: mure-probe", "Accept: */*", "Connection: close"));
        }
    }

    @Test
    void aProbeWithAHostLooksLikeARequestOverHttps() throws IOException {
        try (ScriptedServer server = new ScriptedServer(ScriptedServer.OK)) {
            assertThat(ProbeClient.probe(HTTP.toBuilder().setHttpHost("a.test").build(), server.address(), TIMEOUT))
                    .isEqualTo(HealthCheckResult.passed(""));
            assertThat(server.requests()).containsExactly(List.of("GET /up?full=1 HTTP/1.1", "Host: a.test",
                    "X-Forwarded-Proto: https", "User-Agent: mure-probe", "Accept: */*", "Connection: close"));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''     | 400 | false | localhost:8080; if the program checks the host, set --health-host
            ''     | 403 | false | localhost:8080; if the program checks the host, set --health-host
            ''     | 301 | true  | localhost:8080; if the program forces HTTPS or its domain, set --health-host
            a.test | 400 | false | a.test with X-Forwarded-Proto: https, as set by --health-host
            a.test | 302 | true  | a.test with X-Forwarded-Proto: https, as set by --health-host
            """)
    void aRejectionOrARedirectNamesWhatWasSent(String host, int status, boolean passes, String sent)
            throws IOException {
        try (ScriptedServer server = new ScriptedServer("HTTP/1.1 " + status + "\r\n\r\n")) {
            HealthCheckResult result =
                    ProbeClient.probe(HTTP.toBuilder().setHttpHost(host).build(), server.address(), TIMEOUT);

            assertThat(result.succeeded()).isEqualTo(passes);
            if (!passes) {
                assertThat(result.failureCode())
                        .isEqualTo(host.isEmpty() ? Code.DEFAULT_PROBE_HOST_REJECTED : Code.PROBE_HOST_REJECTED);
            }
            assertThat(result.output())
                    .endsWith("GET /up?full=1 on port 8080: status " + status + " for Host: " + sent);
        }
    }

    @Test
    void readsALimitedPartOfAResponse() throws IOException {
        String filler = "x".repeat(100_000);
        try (ScriptedServer server = new ScriptedServer(ScriptedServer.OK + filler)) {
            assertThat(ProbeClient.probe(HTTP, server.address(), TIMEOUT).succeeded()).isTrue();
            server.respondWith(filler);
            assertThat(ProbeClient.probe(HTTP, server.address(), TIMEOUT).output()).contains("no final status");
        }
    }

    @Test
    void aSilentServerPassesOnlyATcpProbe() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            InetSocketAddress address = (InetSocketAddress) silent.getLocalSocketAddress();

            assertThat(ProbeClient.probe(TCP, address, TIMEOUT).succeeded()).isTrue();
            assertThat(ProbeClient.probe(HTTP, address, Duration.ofMillis(20)).output())
                    .endsWith(": no response within 20ms");
        }
    }

    @Test
    void aClosedPortFails() throws IOException {
        try (Socket reserved = new Socket()) {
            reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));

            HealthCheckResult result =
                    ProbeClient.probe(TCP, (InetSocketAddress) reserved.getLocalSocketAddress(), TIMEOUT);

            assertThat(result.succeeded()).isFalse();
            // The rest of the message depends on the JDK's build.
            assertThat(result.output()).startsWith("TCP on port 8080: Connection refused");
        }
    }
}
