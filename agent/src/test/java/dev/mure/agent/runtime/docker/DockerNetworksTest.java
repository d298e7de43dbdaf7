package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.docker.engine.ApiVersion;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DockerNetworksTest {

    private static final DockerNetworks.BridgeSpec NETWORK =
            new DockerNetworks.BridgeSpec("shop", Map.of(), "mure-shop",
                    "10.64.0.0/18", "10.64.0.128/26", "10.64.0.129", 1420);

    @ParameterizedTest
    @CsvSource({"1.41,false", "1.47,false", "1.48,true", "1.52,true"})
    void disablesBridgeProtectionOnNewerEngines(String version, boolean unprotected) {
        assertThat(DockerNetworks.options(NETWORK, ApiVersion.negotiate(version)))
                .containsEntry("com.docker.network.driver.mtu", "1420")
                .satisfies(options -> assertThat(
                        "nat-unprotected".equals(options.get("com.docker.network.bridge.gateway_mode_ipv4")))
                        .isEqualTo(unprotected));
    }

    @Test
    void treatsAnEngineWithoutAVersionAsOld() {
        assertThat(DockerNetworks.options(NETWORK, Optional.empty())).hasSize(2);
    }

    @Test
    void aRemoteEngineCannotHostOverlayNetworks() throws InterruptedException {
        try (DockerNetworks remote = new DockerNetworks("tcp://192.0.2.1:2375")) {
            assertThat(remote.findProblem()).contains("its container engine may be on another machine");
        }
    }
}
