package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.features.ProtoTime;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogPosition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogCursorTest {

    /**
     * Parses one chunk per line: `SECOND TEXT` for standard output, `SECOND!TEXT` for standard error. A chunk that ends
     * with / has no line terminator.
     */
    private static List<LogLine> chunks(String log) {
        return log.lines().map(line -> {
            int separator = line.indexOf('!') > 0 ? line.indexOf('!') : line.indexOf(' ');
            String text = line.substring(separator + 1);
            return LogLine.newBuilder()
                    .setAt(ProtoTime.toTimestamp(Instant.ofEpochSecond(Long.parseLong(line.substring(0, separator)))))
                    .setErrorOutput(line.charAt(separator) == '!')
                    .setText(ByteString.copyFromUtf8(
                            text.endsWith("/") ? text.substring(0, text.length() - 1) : text + "\n"))
                    .build();
        }).toList();
    }

    private static List<LogLine> read(LogCursor cursor, List<LogLine> chunks) {
        List<LogLine> lines = new ArrayList<>();
        chunks.forEach(chunk -> cursor.next(chunk).ifPresent(lines::add));
        lines.addAll(cursor.flush());
        return lines;
    }

    private static List<LogLine> readAll(List<LogLine> chunks) {
        return read(LogCursor.at(Optional.empty(), Instant.EPOCH), chunks);
    }

    private static List<String> texts(List<LogLine> lines) {
        return lines.stream().map(line -> line.getText().toStringUtf8().strip()).toList();
    }

    private static Optional<LogPosition> positionOf(LogLine line) {
        return Optional.of(LogPosition.newBuilder().setAt(line.getAt()).setNumber(line.getNumber()).build());
    }

    /**
     * The logs cover a clock that was set back, lines with equal timestamps, and interleaved split lines on both
     * streams.
     */
    @ParameterizedTest
    @ValueSource(strings = {
        "3601 a\n3602 b\n1 c\n2 d\n3602 e\n",
        "1 a\n1 b\n1!c\n2 d\n",
        "1 a/\n2!x\n1 b/\n3!y/\n1 c\n3!z\n4 end/\n",
    })
    void resumesFromAnyPositionWithoutGapsOrDuplicates(String log) {
        List<LogLine> chunks = chunks(log);
        List<LogLine> all = readAll(chunks);
        for (int i = 0; i < all.size(); i++) {
            assertThat(read(LogCursor.at(positionOf(all.get(i)), Instant.EPOCH), chunks))
                    .isEqualTo(all.subList(i + 1, all.size()));
        }
    }

    @Test
    void reassemblesInterleavedChunksOfBothStreams() {
        assertThat(texts(readAll(chunks("1 a/\n2!x\n1 b/\n3!y/\n1 c\n3!z\n4 end/\n")))).containsExactly("x", "abc",
                "yz",
                "end");
    }

    @Test
    void splitsAnUnterminatedLongLineIntoParts() {
        LogLine chunk = LogLine.newBuilder().setText(ByteString.copyFrom(new byte[16 << 10])).build();
        LogCursor cursor = LogCursor.at(Optional.empty(), Instant.EPOCH);
        int parts = 0;
        for (int i = 0; i < 160; i++) {
            parts += cursor.next(chunk).isPresent() ? 1 : 0;
        }
        assertThat(parts).isEqualTo(10);
    }

    @ParameterizedTest
    @CsvSource({"0,a b c d", "2,b c d", "3601,c d", "9999,''"})
    void sinceSkipsLinesOnlyUntilTheFirstMatch(long since, String lines) {
        assertThat(String.join(" ", texts(read(LogCursor.at(Optional.empty(), Instant.ofEpochSecond(since)),
                chunks("1 a\n2 b\n3601 c\n3 d\n"))))).isEqualTo(lines);
    }

    @ParameterizedTest
    @CsvSource({"0,''", "1,d", "2,bc d", "3,a bc d", "100,a bc d"})
    void tailCountsWholeLines(int lines, String expected) {
        List<LogLine> chunks = chunks("5 a\n6 b/\n6 c\n1 d\n");
        LogTail tail = new LogTail(lines);
        chunks.forEach(tail::next);
        assertThat(String.join(" ", texts(read(LogCursor.at(tail.startPosition(), Instant.EPOCH), chunks))))
                .isEqualTo(expected);
    }
}
