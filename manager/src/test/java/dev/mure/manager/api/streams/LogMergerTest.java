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
    private final LogMerger merge = new LogMerger(Duration.ofSeconds(5), now::get);

    @Test
    void linesComeInTheOrderOfTime() throws Exception {
        add("a");
        add("b");
        merge.finishAdding();
        bring("a", true, 1, 4, 5);
        bring("b", true, 2, 3, 6);
        assertThat(all()).containsExactly("a1", "b2", "b3", "a4", "a5", "b6");
    }

    @Test
    void aTaskThatIsBehindIsWaitedFor() throws Exception {
        add("a");
        add("b");
        merge.finishAdding();
        bring("a", true, 5);
        Thread late = Thread.ofVirtual().unstarted(() -> {
            put("b", lines(true, 1));
            merge.remove("b");
        });
        late.start();
        assertThat(all()).containsExactly("b1", "a5");
    }

    @Test
    void butNotForEver() throws Exception {
        add("a");
        add("b");
        bring("a", false, 5);
        now.addAndGet(Duration.ofSeconds(5).toNanos());
        assertThat(words(merge.take().orElseThrow())).containsExactly("a5");
    }

    @Test
    void nobodyWaitsForATaskThatIsUpToDateOrCanNotBeReached() throws Exception {
        add("a");
        add("b");
        add("c");
        bring("b", true);
        merge.stopWaitingFor("c");
        bring("a", false, 5);
        assertThat(words(merge.take().orElseThrow())).as("b is up to date").isEmpty();
        assertThat(words(merge.take().orElseThrow())).containsExactly("a5");
    }

    @Test
    void aTaskThatIsReadSlowlyBringsNoMoreThanOnePart() throws Exception {
        add("a");
        AtomicLong brought = new AtomicLong();
        Thread task = Thread.ofVirtual().start(() -> {
            for (int i = 1; i <= 3; i++) {
                put("a", lines(false, i));
                brought.set(i);
            }
            merge.remove("a");
        });
        merge.finishAdding();
        assertThat(words(merge.take().orElseThrow())).containsExactly("a1");
        assertThat(brought.get()).isLessThanOrEqualTo(1);
        assertThat(all()).containsExactly("a2", "a3");
        assertThat(task.join(Duration.ofSeconds(10))).isTrue();
    }

    @Test
    void whoWaitsForASilentTaskHearsThatItIsInVain() throws Exception {
        add("a");
        merge.stopWaitingFor("a");
        Thread.ofVirtual().start(merge::stop);
        assertThat(merge.take()).isEmpty();
    }

    @Test
    void whereToGoOnIsSaidBehindTheLines() throws Exception {
        add("a");
        bring("a", true, 1, 2);
        LogLines taken = merge.take().orElseThrow().getLog().getLog();
        assertThat(taken.getLinesCount()).isEqualTo(2);
        assertThat(taken.hasCaughtUp()).isTrue();
    }

    private void add(String taskId) throws InterruptedException {
        merge.add(taskId, ReadLogsResponse.newBuilder().setSource(LogSource.newBuilder().setTaskId(taskId)).build());
        assertThat(merge.take().orElseThrow().getSource().getTaskId()).isEqualTo(taskId);
    }

    /** Supplies lines on a separate producer thread, which blocks until they are consumed. */
    private void bring(String taskId, boolean last, int... times) {
        Thread.ofVirtual().start(() -> {
            put(taskId, lines(last, times));
            if (last) {
                merge.remove(taskId);
            }
        });
    }

    private void put(String taskId, LogLines lines) {
        try {
            merge.put(taskId, lines);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static LogLines lines(boolean last, int... times) {
        LogLines.Builder lines = LogLines.newBuilder();
        for (int time : times) {
            lines.addLines(LogLine.newBuilder()
                    .setAt(Timestamp.newBuilder().setSeconds(time))
                    .setText(ByteString.copyFromUtf8(Integer.toString(time))));
        }
        return last ? lines.setCaughtUp(LogPosition.getDefaultInstance()).build() : lines.build();
    }

    private List<String> all() throws InterruptedException {
        List<String> words = new ArrayList<>();
        for (Optional<ReadLogsResponse> next = merge.take(); next.isPresent(); next = merge.take()) {
            words.addAll(words(next.get()));
        }
        return words;
    }

    private static List<String> words(ReadLogsResponse response) {
        return response.getLog()
                .getLog()
                .getLinesList()
                .stream()
                .map(line -> response.getLog().getTaskId() + line.getText().toStringUtf8())
                .toList();
    }
}
