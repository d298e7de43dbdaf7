package dev.mure.manager.planning.judging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the p-values with those of exact integer arithmetic. */
class FisherExactTest {

    @ParameterizedTest
    @CsvSource({
        "0, 0, 0, 0, 1", "3, 3, 0, 0, 1", "3, 3, 0, 3, 0.05",
        "3, 4, 1, 4, 0.2428571", "14, 14, 0, 13, 4.985467e-08", "0, 50, 20, 50, 1",
        "520, 1000, 4400, 9000, 0.03336229", "2, 1, 0, 5, 0.04761905"})
    void computesTheUpperTail(long newErrors, long newRequests, long oldErrors, long oldRequests, double expected) {
        assertThat(FisherExact.pValue(Tally.of(newRequests, oldRequests), Tally.of(newErrors, oldErrors)))
                .isCloseTo(expected, withinPercentage(0.001));
    }
}
