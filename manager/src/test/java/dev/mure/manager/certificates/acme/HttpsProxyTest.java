package dev.mure.manager.certificates.acme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.Map;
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
            throws AcmeFailure {
        URI url = URI.create("https://" + host + "/dir");

        assertThat(HttpsProxy.select(Map.of("HTTPS_PROXY", proxy, "NO_PROXY", exceptions), url))
                .isEqualTo(HttpsProxy.select(Map.of("https_proxy", proxy, "no_proxy", exceptions), url))
                .satisfies(selected -> assertThat(selected.map(HttpsProxy::toString).orElse("")).isEqualTo(expected));
    }

    @Test
    void decodesTheCredentials() throws AcmeFailure {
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
