package dev.mure.testing;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TimeLimitsTest {

    private Duration cpuTime = Duration.ZERO;
    private Duration elapsed = Duration.ZERO;
    private final Fuzz fuzz = new Fuzz(Set.of(), () -> cpuTime.toNanos(), () -> elapsed.toNanos());

    /** Feeds one valid input and the mutations to a parser that takes the given times for each. */
    private void fuzzParserTaking(int cpuSeconds, int elapsedSeconds, int mutations) {
        fuzz.fuzzStrings(List.of("valid"), mutations, _ -> {
            cpuTime = cpuTime.plusSeconds(cpuSeconds);
            elapsed = elapsed.plusSeconds(elapsedSeconds);
        });
    }

    @Test
    void toleratesASlowWarmUp() {
        assertThatNoException().isThrownBy(() -> fuzzParserTaking(10, 100, 0));
    }

    @Test
    void toleratesABusyHost() {
        assertThatNoException().isThrownBy(() -> fuzzParserTaking(1, 30, 10));
    }

    @Test
    void failsOnASlowAlgorithm() {
        assertThatThrownBy(() -> fuzzParserTaking(6, 6, 1)).hasMessageContaining("CPU time PT6S");
    }

    @Test
    void failsOnAParserThatBlocks() {
        assertThatThrownBy(() -> fuzzParserTaking(0, 61, 1)).hasMessageContaining("took PT1M1S");
    }
}
