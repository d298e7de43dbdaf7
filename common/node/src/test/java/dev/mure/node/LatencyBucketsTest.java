package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LatencyBucketsTest {

    @ParameterizedTest
    @CsvSource({"0, 0", "1000000, 0", "1000001, 1", "1500000, 2", "25000000, 16", "3600000000000, 55"})
    void aBucketIncludesItsUpperBound(long nanos, int index) {
        assertThat(LatencyBuckets.indexOf(nanos)).isEqualTo(index);
    }

    @Test
    void interpolatesPercentiles() {
        List<Long> counts = List.of(8L, 0L, 2L);

        assertThat(LatencyBuckets.percentileNanos(counts, 0.4)).hasValue(500_000);
        assertThat(LatencyBuckets.percentileNanos(counts, 1)).hasValue(1_500_000);
        assertThat(LatencyBuckets.percentileNanos(List.of(0L), 0.5)).isEmpty();
    }
}
