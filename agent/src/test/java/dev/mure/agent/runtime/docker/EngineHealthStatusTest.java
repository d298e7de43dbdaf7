package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.json.JsonViews;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import java.time.Instant;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineHealthStatusTest {

    /** The container has failed twenty checks, of which the engine lists those at the seconds 1 to 5. */
    @ParameterizedTest
    @CsvSource({"3, 3, true, false", "3, 4, true, true", "3, 9, true, true", "3, 9, false, false", "1, 5, true, false",
        "10, 1, true, false", "10, 2, true, true"})
    void allRetriesMustHaveFailedSinceDnsListens(int retries, int dnsSecond, boolean hasNameServer, boolean excused)
            throws Exception {
        String log = IntStream.rangeClosed(1, 5)
                .mapToObj(second -> "{\"Start\": \"%s\", \"ExitCode\": 1}".formatted(Instant.ofEpochSecond(second)))
                .collect(Collectors.joining(","));
        InspectedContainer container = InspectedContainer.of(JsonViews.of("""
                {"State": {"Status": "running", "Health": {"Status": "unhealthy", "FailingStreak": 20, "Log": [%s]}},
                 "Config": {"Healthcheck": {"Retries": %d}}, "HostConfig": {"Dns": [%s]}}
                """.formatted(log, retries, hasNameServer ? "\"10.127.240.1\"" : "")));

        assertThat(EngineHealthStatus.mayFailForLackOfDns(container, began -> began.getEpochSecond() >= dnsSecond))
                .isEqualTo(excused);
    }
}
