package dev.mure.manager.api.streams;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogSource;
import dev.mure.v1.ReadLogsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class LogMergerTest {

    private final AtomicLong now = new AtomicLong();
    private final LogMerger merger = new LogMerger(Duration.ofSeconds(5), now::get);

    @Test
    void mergesLinesInTimestampOrder() throws Exception {
        addSource("a");
        addSource("b");
        merger.finishAdding();
        produceAsync("a", true, 1, 4, 5);
        produceAsync("b", true, 2, 3, 6);
        assertThat(takeAll()).containsExactly("a1", "b2", "b3", "a4", "a5", "b6");
    }

    @Test
    void waitsForATaskThatIsCatchingUp() throws Exception {
        addSource("a");
        addSource("b");
        merger.finishAdding();
        produceAsync("a", true, 5);
        Thread late = Thread.ofVirtual().unstarted(() -> {
            put("b", lines(true, 1));
            merger.remove("b");
        });
        late.start();
        assertThat(takeAll()).containsExactly("b1", "a5");
    }

    @Test
    void stopsWaitingForATaskAfterTheTimeout() throws Exception {
        addSource("a");
        addSource("b");
        produceAsync("a", false, 5);
        now.addAndGet(Duration.ofSeconds(5).toNanos());
        assertThat(labelsOf(merger.take().orElseThrow())).containsExactly("a5");
    }

    @Test
    void doesNotWaitForACaughtUpOrUnreachableTask() throws Exception {
        addSource("a");
        addSource("b");
        addSource("c");
        produceAsync("b", true);
        merger.stopWaitingFor("c");
        produceAsync("a", false, 5);
        assertThat(labelsOf(merger.take().orElseThrow())).as("b is up to date").isEmpty();
        assertThat(labelsOf(merger.take().orElseThrow())).containsExactly("a5");
    }

    @Test
    void aSlowConsumerAppliesBackpressureToTheProducer() throws Exception {
        addSource("a");
        AtomicLong produced = new AtomicLong();
        Thread producer = Thread.ofVirtual().start(() -> {
            for (int i = 1; i <= 3; i++) {
                put("a", lines(false, i));
                produced.set(i);
            }
            merger.remove("a");
        });
        merger.finishAdding();
        assertThat(labelsOf(merger.take().orElseThrow())).containsExactly("a1");
        assertThat(produced.get()).isLessThanOrEqualTo(1);
        assertThat(takeAll()).containsExactly("a2", "a3");
        assertThat(producer.join(Duration.ofSeconds(10))).isTrue();
    }

    @Test
    void stopUnblocksAConsumerThatWaitsForAnIdleTask() throws Exception {
        addSource("a");
        merger.stopWaitingFor("a");
        Thread.ofVirtual().start(merger::stop);
        assertThat(merger.take()).isEmpty();
    }

    @Test
    void sendsTheResumePositionWithTheLines() throws Exception {
        addSource("a");
        produceAsync("a", true, 1, 2);
        LogLines batch = merger.take().orElseThrow().getLog().getLog();
        assertThat(batch.getLinesCount()).isEqualTo(2);
        assertThat(batch.hasCaughtUp()).isTrue();
    }

    private void addSource(String taskId) throws InterruptedException {
        merger.add(taskId, ReadLogsResponse.newBuilder().setSource(LogSource.newBuilder().setTaskId(taskId)).build());
        assertThat(merger.take().orElseThrow().getSource().getTaskId()).isEqualTo(taskId);
    }

    /** Supplies lines on a separate producer thread, which blocks until they are consumed. */
    private void produceAsync(String taskId, boolean caughtUp, int... times) {
        Thread.ofVirtual().start(() -> {
            put(taskId, lines(caughtUp, times));
            if (caughtUp) {
                merger.remove(taskId);
            }
        });
    }

    private void put(String taskId, LogLines lines) {
        try {
            merger.put(taskId, lines);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static LogLines lines(boolean caughtUp, int... times) {
        LogLines.Builder lines = LogLines.newBuilder();
        for (int time : times) {
            lines.addLines(LogLine.newBuilder()
                    .setAt(Timestamp.newBuilder().setSeconds(time))
                    .setText(ByteString.copyFromUtf8(Integer.toString(time))));
        }
        return caughtUp ? lines.setCaughtUp(LogPosition.getDefaultInstance()).build() : lines.build();
    }

    private List<String> takeAll() throws InterruptedException {
        List<String> labels = new ArrayList<>();
        for (Optional<ReadLogsResponse> next = merger.take(); next.isPresent(); next = merger.take()) {
            labels.addAll(labelsOf(next.get()));
        }
        return labels;
    }

    private static List<String> labelsOf(ReadLogsResponse response) {
        return response.getLog()
                .getLog()
                .getLinesList()
                .stream()
                .map(line -> response.getLog().getTaskId() + line.getText().toStringUtf8())
                .toList();
    }
}
