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

    private static final Duration LIMIT = Duration.ofSeconds(3);
    private static final ContainerRef A = new ContainerRef("a", "1");
    private static final ContainerRef B = new ContainerRef("b", "2");

    private final List<ContainerRef> running = new ArrayList<>(List.of(A));
    private final List<List<ContainerRef>> read = new ArrayList<>();
    private Duration now = Duration.ZERO;
    private Duration engineAhead = Duration.ZERO;
    private Duration cpuTime = Duration.ofHours(1);
    private Duration readingTakes = Duration.ZERO;
    private String trouble = "";
    private final UsageCollector meter =
            new UsageCollector(this::counters, () -> running, () -> now.toNanos(), this::busyFor);

    private UsageSample counters(List<ContainerRef> containers, Duration limit) {
        assertThat(limit).isBetween(Duration.ZERO, LIMIT);
        read.add(List.copyOf(containers));
        busyFor(readingTakes);
        return new UsageSample(containers.stream()
                .filter(container -> trouble.isEmpty() || container.equals(A))
                .collect(Collectors.toMap(each -> each, _ -> new Reading(1_000, cpuTime, now.plus(engineAhead)))),
                trouble);
    }

    /** Advances the clock, with the task using half a core. */
    private void busyFor(Duration time) {
        now = now.plus(time);
        cpuTime = cpuTime.plus(time.dividedBy(2));
    }

    @Test
    void theFirstQuestionReadsTwice() throws InterruptedException {
        assertThat(read).isEmpty();

        assertThat(meter.measure(LIMIT).getTasksList()).containsExactly(TaskMeasure.newBuilder().setTaskId("a")
                .setMemoryBytes(1_000).setNanoCpus(500_000_000).setCpuNanos(cpuTime.toNanos()).build());
        assertThat(read).hasSize(2);
    }

    @Test
    void theNextGetsTheMeanSinceThenAndReadsOnlyNewTasksTwice() throws InterruptedException {
        meter.measure(LIMIT);
        read.clear();
        running.add(B);
        busyFor(Duration.ofSeconds(10));
        now = now.plusSeconds(40);

        assertThat(meter.measure(LIMIT).getTasksList()).extracting(TaskMeasure::getTaskId, TaskMeasure::getNanoCpus)
                .containsExactly(tuple("a", 100_000_000L), tuple("b", 500_000_000L));
        assertThat(read).containsExactly(List.of(A, B), List.of(B));
    }

    @Test
    void managersThatAskTogetherShareAnAnswer() throws InterruptedException {
        TasksMeasured first = meter.measure(LIMIT);
        busyFor(Duration.ofMillis(900));

        assertThat(meter.measure(LIMIT)).isEqualTo(first);
        assertThat(read).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"121, 0", "10, -3600", "10, 3600"})
    void aReadingOfLongAgoOrOfAnotherClockIsNotUsed(long idleSeconds, long clockSetBy) throws InterruptedException {
        meter.measure(LIMIT);
        now = now.plusSeconds(idleSeconds);
        engineAhead = Duration.ofSeconds(clockSetBy);

        assertThat(meter.measure(LIMIT).getTasks(0).getNanoCpus()).isEqualTo(500_000_000);
    }

    @Test
    void timeThatWentWithAProcessIsNoLoad() throws InterruptedException {
        meter.measure(LIMIT);
        now = now.plusSeconds(10);
        cpuTime = cpuTime.minusSeconds(5);

        assertThat(meter.measure(LIMIT).getTasks(0).getNanoCpus()).isZero();
    }

    @Test
    void aSlowEngineIsMeasuredByTheSecondQuestion() throws InterruptedException {
        readingTakes = Duration.ofMillis(2_600);
        assertThat(meter.measure(LIMIT).getTrouble()).isEqualTo("there was no time for a second sample: try again");
        busyFor(Duration.ofSeconds(5));

        assertThat(meter.measure(LIMIT).getTasks(0).getNanoCpus()).isEqualTo(500_000_000);
    }

    @Test
    void whatWasReadIsToldWithWhyTheRestWasNot() throws InterruptedException {
        running.add(B);
        trouble = "too late";

        TasksMeasured measured = meter.measure(LIMIT);

        assertThat(measured.getTasksList()).extracting(TaskMeasure::getTaskId).containsExactly("a");
        assertThat(measured.getTrouble()).isEqualTo("too late");
    }
}
