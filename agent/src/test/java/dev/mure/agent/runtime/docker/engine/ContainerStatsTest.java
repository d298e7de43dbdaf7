package dev.mure.agent.runtime.docker.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.agent.runtime.UsageSample.Reading;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ContainerStatsTest {

    private static String stats(String memory) {
        return """
                {"read": "1970-01-01T01:00:10.5+01:00", "cpu_stats": {"cpu_usage": {"total_usage": 7000000000}},
                 "memory_stats": %s}""".formatted(memory);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            version 1   | {"usage": 1000, "stats": {"inactive_file": 100, "total_inactive_file": 300}} | 700
            version 2   | {"usage": 1000, "stats": {"anon": 500, "inactive_file": 100}}                | 900
            no details  | {"usage": 1000, "stats": null}                                               | 1000
            out of step | {"usage": 1000, "stats": {"inactive_file": 1001}}                            | 1000
            """)
    void memoryExcludesTheInactivePageCache(String description, String memory, long bytes) throws Exception {
        assertThat(ContainerStats.parse(stats(memory))).as(description)
                .contains(new Reading(bytes, Duration.ofSeconds(7), Duration.ofMillis(10_500)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{\"read\": \"0001-01-01T00:00:00Z\", \"memory_stats\": {}}"})
    void aStoppedContainerHasNoStats(String response) throws Exception {
        assertThat(ContainerStats.parse(response)).isEmpty();
    }

    @Test
    void missingMemoryAccountingIsAnErrorNotZero() {
        assertThatThrownBy(() -> ContainerStats.parse(stats("{}"))).hasMessageContaining("no memory cgroup");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{", "{\"read\": \"noon\"}",
        "{\"read\": \"2026-01-01T00:00:00Z\", \"memory_stats\": {\"usage\": \"much\"}}"})
    void reportsMalformedStatsInOneLine(String response) {
        assertThatThrownBy(() -> ContainerStats.parse(response))
                .hasMessage("the stats of its container engine can't be read");
    }

    @Test
    void timesOutOnAHangingEngine(@TempDir Path directory) throws Exception {
        Path socket = directory.resolve("engine.sock");
        try (ServerSocketChannel silent = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
                EngineConnection engine = new EngineConnection("unix://" + socket)) {
            silent.bind(UnixDomainSocketAddress.of(socket));

            assertThat(ContainerStats.read(engine, List.of(new ContainerRef("task", "id")), Duration.ofMillis(200)))
                    .isEqualTo(new UsageSample(Map.of(), "its container engine did not answer in time"));
        }
    }
}
