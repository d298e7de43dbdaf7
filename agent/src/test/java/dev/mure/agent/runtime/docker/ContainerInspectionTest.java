package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.json.JsonViews;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.v1.PortConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContainerInspectionTest {

    /** When the engine kills the container, a health check that has just started fails as a side effect. */
    @Test
    void theUnhealthyReasonIsTheOutputOfTheLastCheckThatRan() throws Exception {
        ContainerInspection inspection = inspection(false, """
                {"State": {"Status": "exited", "ExitCode": 137, "Error": "", "OOMKilled": false,
                  "Health": {"Status": "unhealthy", "FailingStreak": 3, "Log": [
                    {"ExitCode": 1, "Output": "no answer"},
                    {"ExitCode": 137, "Output": ""},
                    {"ExitCode": -1, "Output": "OCI runtime exec failed: cannot exec in a stopped state: unknown"},
                    {"ExitCode": -1, "Output": ""}]}},
                 "Config": {"Image": "redis:3.0.6", "Healthcheck": {"Retries": 2}}}
                """);
        assertThat(inspection.state()).isEqualTo(new ContainerState.Exited(137, ""));
        assertThat(inspection.health()).isEqualTo(new ContainerHealth.Unhealthy("no answer"));
    }

    @Test
    void aCheckWithoutOutputDoesNotInheritEarlierOutput() throws Exception {
        assertThat(inspection(false, """
                {"State": {"Status": "running", "Pid": 7, "Health": {"Status": "unhealthy", "FailingStreak": 2, "Log": [
                    {"Start": "2026-01-01T09:00:00Z", "ExitCode": -1, "Output": "Health check exceeded timeout (1s)"},
                    {"Start": "2026-01-01T09:00:02Z", "ExitCode": 1, "Output": ""}]}},
                 "Config": {"Image": "redis:3.0.6", "Healthcheck": {"Retries": 2}},
                 "NetworkSettings": {"Networks": {}, "Ports": {}}}
                """).health()).isEqualTo(new ContainerHealth.Unhealthy(""));
    }

    @ParameterizedTest(name = "exit code {0}, last check at {1}, engine able at {2}")
    @CsvSource({"1, 10:00:00, , true", "-1, 10:00:00, , false", "-1, 10:00:00, 10:00:01, false",
        "-1, 10:00:02, 10:00:01, true"})
    void anIncompleteCheckCountsOnlyIfTheEngineWasResponsive(int code, String checkStart, @Nullable String responsiveAt,
            boolean conclusive) throws Exception {
        EngineHealthStatus health = inspection(false, """
                {"State": {"Status": "running", "Pid": 7, "Health": {"Status": "unhealthy", "FailingStreak": 3, "Log": [
                    {"Start": "2026-01-01T09:00:00Z", "ExitCode": 1, "Output": "no answer"},
                    {"Start": "2026-01-01T%sZ", "ExitCode": %d, "Output": "Health check exceeded timeout (1s)"}]}},
                 "Config": {"Image": "redis:3.0.6"}, "NetworkSettings": {"Networks": {}, "Ports": {}}}
                """.formatted(checkStart, code)).engineHealth();
        assertThat(health
                .isConclusive(responsiveAt == null ? Instant.MAX : Instant.parse("2026-01-01T" + responsiveAt + "Z")))
                .isEqualTo(conclusive);
    }

    @ParameterizedTest(name = "exit code {0}, killed for memory: {1}")
    @CsvSource(delimiter = '|', nullValues = "-", textBlock = """
            137 | true  | out of memory
            137 | false | -
            5   | true  | one of its processes was killed for lack of memory
            0   | true  | one of its processes was killed for lack of memory
            5   | false | -
            """)
    void reportsOutOfMemoryOnlyIfTheMainProcessWasKilled(int code, boolean oomKilled, @Nullable String cause)
            throws Exception {
        ContainerInspection inspection = inspection(false, """
                {"State": {"Status": "exited", "ExitCode": %d, "Error": "", "OOMKilled": %b},
                 "Config": {"Image": "redis:3.0.6"}}
                """.formatted(code, oomKilled));
        assertThat(inspection.state())
                .isEqualTo(new ContainerState.Exited(code, Objects.requireNonNullElse(cause, ""),
                        oomKilled && code == 137));
    }

    /** Rootless engines publish ports on loopback, because the host has no other route to their containers. */
    @Test
    void loopbackBindingsOfARootlessEngineAreNotTaskPorts() throws Exception {
        String running = """
                {"State": {"Status": "running", "Pid": 7}, "Config": {"Image": "redis:3.0.6"},
                 "NetworkSettings": {"Networks": {}, "Ports": {
                   "80/tcp": [{"HostIp": "0.0.0.0", "HostPort": "8080"}, {"HostIp": "127.0.0.1", "HostPort": "49153"}],
                   "80/udp": [{"HostIp": "127.0.0.1", "HostPort": "49154"}], "443/tcp": null}}}
                """;
        ContainerInspection inspection = inspection(true, running);
        assertThat(inspection.ports()).extracting(PortConfig::getPublishedPort).containsExactly(8080);
        assertThat(inspection.loopbackEndpoint(PortConfig.Protocol.TCP, 80))
                .contains(new InetSocketAddress(InetAddress.getLoopbackAddress(), 49_153));
        assertThat(inspection.loopbackEndpoint(PortConfig.Protocol.UDP, 80))
                .contains(new InetSocketAddress(InetAddress.getLoopbackAddress(), 49_154));
        assertThat(inspection.loopbackEndpoint(PortConfig.Protocol.TCP, 443)).isEmpty();
        assertThat(inspection(false, running).ports()).as("an engine may be configured to publish there").hasSize(3);
    }

    private static ContainerInspection inspection(boolean rootless, String json) throws Exception {
        return ContainerInspection.of(
                InspectedContainer.of(JsonViews.of(json)), false,
                rootless);
    }
}
