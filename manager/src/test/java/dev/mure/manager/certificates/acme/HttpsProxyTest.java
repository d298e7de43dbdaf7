package dev.mure.manager.certificates.acme;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.node.HttpsProxy;
import dev.mure.node.HttpsProxy.InvalidProxyException;
import dev.mure.v1.AcmeAccount;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HttpsProxyTest {

    private static final URI DIRECTORY = URI.create("https://ca.test/dir");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                      | ''                 | ca.test        | ''
            http://proxy.test:3128/ | ''                 | ca.test        | proxy.test:3128
            proxy.test:3128         | ''                 | ca.test.       | proxy.test:3128
            http://ann:pw@proxy     | ''                 | ca.test        | proxy:80
            proxy:1                 | ''                 | localhost:9000 | ''
            proxy:1                 | ''                 | 127.0.0.2      | ''
            proxy:1                 | ''                 | [::1]:9000     | ''
            proxy:1                 | *                  | ca.test        | ''
            proxy:1                 | a.test, CA.test    | ca.test        | ''
            proxy:1                 | a.test             | ca.test        | proxy:1
            proxy:1                 | .corp.test         | ca.corp.test   | ''
            proxy:1                 | *.corp.test        | ca.corp.test   | ''
            proxy:1                 | ca.test:443        | ca.test        | ''
            proxy:1                 | ca.test:443        | ca.test:9000   | proxy:1
            proxy:1                 | 10.0.0.0/8         | 10.1.2.3:9000  | ''
            proxy:1                 | 10.0.0.0/8,2.0.0.1 | 192.0.2.1      | proxy:1
            socks5://proxy:1        | ca.test            | ca.test        | ''
            """)
    void selectsTheProxyByVariablesInEitherCase(String proxy, String exceptions, String host, String expected)
            throws InvalidProxyException {
        URI url = URI.create("https://" + host + "/dir");

        assertThat(HttpsProxy.select(Map.of("HTTPS_PROXY", proxy, "NO_PROXY", exceptions), url))
                .isEqualTo(HttpsProxy.select(Map.of("https_proxy", proxy, "no_proxy", exceptions), url))
                .satisfies(selected -> assertThat(selected.map(HttpsProxy::toString).orElse("")).isEqualTo(expected));
    }

    @Test
    void connectsThroughTheProxyAndReportsItsRefusal() throws Exception {
        try (ServerSocket proxy = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"))) {
            FutureTask<List<String>> head = new FutureTask<>(() -> refuse(proxy));
            Thread.ofVirtual().start(head);
            String address = "127.0.0.1:" + proxy.getLocalPort();
            AcmeEndpoint endpoint =
                    new AcmeEndpoint(DIRECTORY.toString(), "", Map.of("HTTPS_PROXY", "http://ann:hunter2@" + address));

            assertThatThrownBy(() -> AcmeClient.logIn(endpoint, AcmeAccount.getDefaultInstance()).close())
                    .hasMessage("the request to " + DIRECTORY + " through the proxy " + address + " failed: HTTP 407");
            assertThat(head.get()).startsWith("CONNECT ca.test:443 HTTP/1.1")
                    .contains("Proxy-Authorization: Basic YW5uOmh1bnRlcjI=");
        }
    }

    private static List<String> refuse(ServerSocket proxy) throws IOException {
        try (Socket client = proxy.accept()) {
            List<String> head = new BufferedReader(new InputStreamReader(client.getInputStream(), US_ASCII)).lines()
                    .takeWhile(line -> !line.isEmpty()).toList();
            client.getOutputStream().write("""
                    HTTP/1.1 407 Proxy Authentication Required\r
                    Proxy-Authenticate: Basic realm="proxy"\r
                    Content-Length: 0\r
                    \r
                    """.getBytes(US_ASCII));
            return head;
        }
    }

    @Test
    void decodesTheCredentials() throws InvalidProxyException {
        assertThat(HttpsProxy.select(Map.of("HTTPS_PROXY", "http://ann:p%40ss@proxy:1"), DIRECTORY)
                .flatMap(HttpsProxy::authorization)).contains("Basic YW5uOnBAc3M=");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"socks5://ann:hunter2@proxy:1", "https://proxy", "http://ann:hunter2 @proxy", "proxy:99999"})
    void reportsAnInvalidValueWithoutQuotingIt(String proxy) {
        assertThatThrownBy(() -> HttpsProxy.select(Map.of("HTTPS_PROXY", proxy), DIRECTORY))
                .hasMessage("the leader's HTTPS_PROXY is invalid: expected http://[USER:PASSWORD@]HOST:PORT");
    }
}
