package dev.mure.trust;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ServerNamesTest {

    @Test
    void deduplicatesSpellingsOfTheSameHost() {
        assertThat(ServerNames.of(List.of("Manager1", "manager1", "::1", "0:0::1", "10.0.0.1")).all())
                .containsExactlyInAnyOrder("manager1", "0:0:0:0:0:0:0:1", "10.0.0.1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a b", "a..b", "-a", "a.example.org.", "host:7372", "fe80::1%eth0", "höhle", "*.org"})
    void ignoresInvalidHostNames(String text) {
        assertThat(ServerNames.isValidHost(text)).isFalse();
        assertThat(ServerNames.of(List.of(text))).isEqualTo(ServerNames.NONE);
    }
}
