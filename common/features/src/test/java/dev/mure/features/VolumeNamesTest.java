package dev.mure.features;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which volume names only a plugin accepts. */
class VolumeNamesTest {

    @ParameterizedTest
    @CsvSource({"'', false", "data, false", "server/export, true", "{{.Service.Name}}-{{.Task.Slot}}, false",
        "data {{- .Task.Slot -}} .db, false", "server/{{.Task.Slot}}, true", "a}}{{, true"})
    void onlyTheTextAroundTemplatesCounts(String name, boolean requiresPlugin) {
        assertThat(VolumeNames.requiresPlugin(name)).isEqualTo(requiresPlugin);
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aMillionBracesAreNoTemplate() {
        assertThat(VolumeNames.requiresPlugin("{".repeat(1_000_000))).isTrue();
    }
}
