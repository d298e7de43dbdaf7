package dev.mure.features;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.v1.LogContext;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class LogWindowTest {

    private static List<LogLine> log(IntFunction<LogLine> line) {
        return IntStream.range(0, 3_000).mapToObj(line).toList();
    }

    private static LogLine line(long second, int number) {
        return LogLine.newBuilder().setAt(Timestamp.newBuilder().setSeconds(second)).setNumber(number).build();
    }

    private static LogPosition positionOf(LogLine line) {
        return LogPosition.newBuilder().setAt(line.getAt()).setNumber(line.getNumber()).build();
    }

    private static LogContext around(LogLine line) {
        return LogContext.newBuilder().setPosition(positionOf(line)).setBefore(100).setAfter(50).build();
    }

    private static List<LogLine> read(LogWindow window, List<LogLine> log) {
        List<LogLine> lines = new ArrayList<>();
        for (int from = 0; from < log.size(); from += 7) {
            window.next(LogLines.newBuilder().addAllLines(log.subList(from, Math.min(log.size(), from + 7))).build())
                    .forEach(batch -> lines.addAll(batch.getLinesList()));
        }
        return lines;
    }

    private static List<LogLine> read(LogContext context, List<LogLine> log) {
        return read(new LogWindow(context, Optional.empty()), log);
    }

    /** One timestamp, 50 lines a second, a line every 3 s, and a clock that is set back after every 30 lines. */
    static Stream<IntFunction<LogLine>> timings() {
        return Stream.of(i -> line(1, i + 1), i -> line(i / 50, i % 50 + 1), i -> line(3L * i, 1),
                i -> line(i % 30, i / 30 + 1));
    }

    @ParameterizedTest
    @MethodSource("timings")
    void countsLinesWhateverTheirTimes(IntFunction<LogLine> timing) {
        List<LogLine> log = log(timing);

        assertThat(read(around(log.get(700)), log)).isEqualTo(log.subList(600, 751));
        assertThat(read(around(log.get(700)), log.subList(600, 751))).isEqualTo(log.subList(600, 751));
        assertThat(read(around(log.get(3)), log)).isEqualTo(log.subList(0, 54));
        assertThat(read(around(log.getLast()), log)).isEqualTo(log.subList(2_899, 3_000));
    }

    @Test
    void resumesWithoutADuplicate() {
        List<LogLine> log = log(i -> line(1, i + 1));
        LogWindow window = new LogWindow(around(log.get(700)), Optional.of(positionOf(log.get(649))));

        assertThat(read(window, log)).isEqualTo(log.subList(650, 751));
        assertThat(window.isComplete()).isTrue();
    }

    @Test
    void aLineThatIsGoneHasNoContext() {
        LogWindow window = new LogWindow(around(line(1, 1)), Optional.empty());

        assertThat(read(window, log(i -> line(2, i + 1)))).isEmpty();
        assertThat(window.isFound()).isFalse();
    }

    @Test
    void holdsALimitedSizeOfEarlierLines() {
        ByteString text = ByteString.copyFrom(new byte[256 << 10]);
        List<LogLine> log = log(i -> line(i, 1).toBuilder().setText(text).build());

        assertThat(read(around(log.get(700)), log)).map(line -> line.getAt().getSeconds()).startsWith(684L).hasSize(67);
    }
}
