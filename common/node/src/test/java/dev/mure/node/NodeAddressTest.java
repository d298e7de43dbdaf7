package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeAddressTest {

    @ParameterizedTest
    @CsvSource({
        "10.0.0.1:7370, 10.0.0.1, 7370",
        "manager1:7370, manager1, 7370",
        "mure_manager:7370, mure_manager, 7370",
        "project_manager_1.project_default:1, project_manager_1.project_default, 1",
        "[::1]:7370, ::1, 7370",
        "[fd00::2]:65535, fd00::2, 65535"
    })
    void parsesAndFormatsAddresses(String text, String host, int port) {
        assertThat(NodeAddress.parse(text)).contains(new NodeAddress(host, port));
        assertThat(new NodeAddress(host, port)).hasToString(text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "manager1", ":7370", "manager1:", "manager1:0", "manager1:65536", "manager1:999999",
        "::1:7370",
        "[::1]", "[manager1]:7370", "[1::2::3]:7370", "a b:7370", "http://manager1:7370", "-x:7370", "manager1:7370/",
        "é:7370"})
    void rejectsInvalidAddresses(String text) {
        assertThat(NodeAddress.parse(text)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"::1, ::1", "[::1], ::1", "a_b, a_b", "10.0.0.1, 10.0.0.1", "10.0.0.1:7370,", "[a],", "'a,b',", "'',"})
    void parsesHosts(String text, String host) {
        assertThat(NodeAddress.parseHost(text).orElse(null)).isEqualTo(host);
    }

    @ParameterizedTest
    @CsvSource({"10.0.100.1, 10.0.100.1", "010.096.001.000, 10.96.1.0", "fd00::01, fd00::01", "[::1], ::1",
        "::ffff:010.0.01.100, ::ffff:10.0.1.100", "h2.lan, h2.lan"})
    void writesAnIpAddressForStrictParsers(String given, String strict) {
        assertThat(NodeAddress.strictIp(given)).isEqualTo(strict);
    }
}
