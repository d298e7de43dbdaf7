package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.json.JsonView;
import dev.mure.agent.json.JsonViews;
import dev.mure.agent.runtime.SpecSupport;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.DaemonInfo;
import dev.mure.agent.runtime.docker.engine.EngineVersion;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineCapabilitiesTest {

    private static final Optional<ApiVersion> NEWEST = Optional.of(ApiVersion.MAX_SUPPORTED);

    @Test
    void distinguishesUnsupportedFromIgnoredFields() {
        assertThat(EngineCapabilities.of(info("'CpuCfsQuota': false, 'MemoryLimit': false"), NEWEST)).isEqualTo(
                new SpecSupport(List.of("resources.limits.nano_cpus"), List.of("resources.limits.memory_bytes")));
        SpecSupport fullSupport = new SpecSupport(List.of(), List.of());
        assertThat(EngineCapabilities.of(info("'CpuCfsQuota': true, 'MemoryLimit': true"), NEWEST))
                .isEqualTo(fullSupport);
        assertThat(EngineCapabilities.of(info(""), NEWEST)).isEqualTo(fullSupport);
    }

    @Test
    void reportsSwappinessAsIgnoredWithCgroupV2() {
        assertThat(EngineCapabilities.of(info("'CgroupVersion': '1'"), NEWEST).ignored()).isEmpty();
        assertThat(EngineCapabilities.of(info("'CgroupVersion': '2'"), NEWEST).ignored())
                .containsExactly("resources.memory_swappiness");
    }

    @Test
    void detectsAnActiveDockerSwarm() {
        assertThat(info("").isInDockerSwarm()).isFalse();
        assertThat(info("'Swarm': {'LocalNodeState': 'inactive'}").isInDockerSwarm()).isFalse();
        assertThat(info("'Swarm': {'LocalNodeState': 'active'}").isInDockerSwarm()).isTrue();
    }

    private static DaemonInfo info(String members) {
        return new DaemonInfo(JsonViews.of('{' + members + '}'));
    }

    /** An engine that is too old silently mounts the whole volume instead of the subpath. */
    @ParameterizedTest
    @CsvSource({"1.41, 4", "1.42, 3", "1.44, 1", "1.45, 0", "1.50, 0", "'', 4"})
    void rejectsFieldsThatAnOlderEngineWouldIgnore(String version, int fields) {
        assertThat(EngineCapabilities.of(info(""), ApiVersion.negotiate(version)).unsupported())
                .hasSize(fields)
                .allMatch(field -> field.startsWith("container.mounts."));
    }

    @Test
    void recognizesPodmanByItsComponent() {
        String version = "{\"Components\":[{\"Name\":\"%s\"}]}";

        assertThat(EngineVersion.of(JsonViews.of(version.formatted("Podman Engine"))).isPodman())
                .isTrue();
        assertThat(EngineVersion.of(JsonViews.of(version.formatted("Engine"))).isPodman()).isFalse();
        assertThat(EngineVersion.of(JsonView.EMPTY).isPodman()).isFalse();
    }
}
