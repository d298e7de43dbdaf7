package dev.mure.manager.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.DivergenceReport;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DivergenceReportsTest {

    @ParameterizedTest
    @CsvSource({"1, 15", "2, 15", "3, 17", "4, 17", "5, 29", "7, 41"})
    void aCallCountsForAsLongAsSilentManagersCanDelayTheNext(int managers, long seconds) {
        AtomicLong nanos = new AtomicLong();
        DivergenceReports reports = new DivergenceReports(() -> managers, () -> Duration.ZERO, nanos::get);
        reports.record(DivergenceReport.newBuilder().setNodeId("n1").build());

        nanos.set(TimeUnit.SECONDS.toNanos(seconds) - 1);
        assertThat(reports.calling()).hasSize(1);
        nanos.addAndGet(2);
        assertThat(reports.calling()).isEmpty();
    }
}
