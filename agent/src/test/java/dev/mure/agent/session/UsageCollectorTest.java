package dev.mure.agent.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.agent.runtime.UsageSample.Reading;
import dev.mure.v1.TaskMeasure;
import dev.mure.v1.TasksMeasured;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UsageCollectorTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final ContainerRef A = new ContainerRef("a", "1");
    private static final ContainerRef B = new ContainerRef("b", "2");

    private final List<ContainerRef> running = new ArrayList<>(List.of(A));
    private final List<List<ContainerRef>> samples = new ArrayList<>();
    private Duration now = Duration.ZERO;
    private Duration engineClockOffset = Duration.ZERO;
    private Duration cpuTime = Duration.ofHours(1);
    private Duration sampleDuration = Duration.ZERO;
    private String error = "";
    private final UsageCollector collector =
            new UsageCollector(this::sample, () -> running, () -> now.toNanos(), this::busyFor);

    private UsageSample sample(List<ContainerRef> containers, Duration timeout) {
        assertThat(timeout).isBetween(Duration.ZERO, TIMEOUT);
        samples.add(List.copyOf(containers));
        busyFor(sampleDuration);
        return new UsageSample(containers.stream()
                .filter(container -> error.isEmpty() || container.equals(A))
                .collect(Collectors.toMap(container -> container,
                        _ -> new Reading(1_000, cpuTime, now.plus(engineClockOffset)))),
                error);
    }

    /** Advances the clock, with the task using half a core. */
    private void busyFor(Duration time) {
        now = now.plus(time);
        cpuTime = cpuTime.plus(time.dividedBy(2));
    }

    @Test
    void theFirstQuerySamplesTwice() throws InterruptedException {
        assertThat(samples).isEmpty();

        assertThat(collector.measure(TIMEOUT).getTasksList()).containsExactly(TaskMeasure.newBuilder().setTaskId("a")
                .setMemoryBytes(1_000).setNanoCpus(500_000_000).setCpuNanos(cpuTime.toNanos()).build());
        assertThat(samples).hasSize(2);
    }

    @Test
    void aLaterQueryAveragesSinceTheLastAndSamplesOnlyNewTasksTwice() throws InterruptedException {
        collector.measure(TIMEOUT);
        samples.clear();
        running.add(B);
        busyFor(Duration.ofSeconds(10));
        now = now.plusSeconds(40);

        assertThat(collector.measure(TIMEOUT).getTasksList())
                .extracting(TaskMeasure::getTaskId, TaskMeasure::getNanoCpus)
                .containsExactly(tuple("a", 100_000_000L), tuple("b", 500_000_000L));
        assertThat(samples).containsExactly(List.of(A, B), List.of(B));
    }

    @Test
    void queriesInQuickSuccessionShareAResult() throws InterruptedException {
        TasksMeasured first = collector.measure(TIMEOUT);
        busyFor(Duration.ofMillis(900));

        assertThat(collector.measure(TIMEOUT)).isEqualTo(first);
        assertThat(samples).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"121, 0", "10, -3600", "10, 3600"})
    void discardsASampleThatIsStaleOrPrecedesAClockChange(long idleSeconds, long clockOffsetSeconds)
            throws InterruptedException {
        collector.measure(TIMEOUT);
        now = now.plusSeconds(idleSeconds);
        engineClockOffset = Duration.ofSeconds(clockOffsetSeconds);

        assertThat(collector.measure(TIMEOUT).getTasks(0).getNanoCpus()).isEqualTo(500_000_000);
    }

    @Test
    void decreasingCpuTimeCountsAsZeroLoad() throws InterruptedException {
        collector.measure(TIMEOUT);
        now = now.plusSeconds(10);
        cpuTime = cpuTime.minusSeconds(5);

        assertThat(collector.measure(TIMEOUT).getTasks(0).getNanoCpus()).isZero();
    }

    @Test
    void aSlowEngineIsMeasuredByTheSecondQuery() throws InterruptedException {
        sampleDuration = Duration.ofMillis(2_600);
        assertThat(collector.measure(TIMEOUT).getProblem())
                .isEqualTo("there was no time for a second sample: try again");
        busyFor(Duration.ofSeconds(5));

        assertThat(collector.measure(TIMEOUT).getTasks(0).getNanoCpus()).isEqualTo(500_000_000);
    }

    @Test
    void returnsPartialResultsWithTheError() throws InterruptedException {
        running.add(B);
        error = "too late";

        TasksMeasured measured = collector.measure(TIMEOUT);

        assertThat(measured.getTasksList()).extracting(TaskMeasure::getTaskId).containsExactly("a");
        assertThat(measured.getProblem()).isEqualTo("too late");
    }
}
