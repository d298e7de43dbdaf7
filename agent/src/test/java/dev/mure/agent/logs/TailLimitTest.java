package dev.mure.agent.logs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TailLimitTest {

    /** The runtime sends the lines 1 to 4 in two batches. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # tail | follow | resumed | lines   | resume after
              0    | false  | false   | ''      | 4
              1    | false  | false   | 1       | 1
              3    | false  | false   | 1 2 3   | 3
              4    | false  | false   | 1 2 3 4 | 4
              5    | false  | false   | 1 2 3 4 | 4
              -1   | false  | false   | 1 2 3 4 | 4
                   | false  | false   | 1 2 3 4 | 4
              1    | true   | false   | 1 2 3 4 | 4
              1    | false  | true    | 1 2 3 4 | 4
            """)
    void limitsOnlyAReadThatNeitherFollowsNorResumes(Integer tail, boolean follow, boolean resumed, String lines,
            int resumeAfter) throws Exception {
        LogPart.Builder part = LogPart.newBuilder();
        part.getRangeBuilder().setFollow(follow);
        if (tail != null) {
            part.getRangeBuilder().setTail(tail);
        }
        if (resumed) {
            part.setAfter(LogPosition.getDefaultInstance());
        }
        LogLines.Builder sent = LogLines.newBuilder();
        LogSink sink = TailLimit.of(part.build(), sent::mergeFrom);

        sink.accept(batch(1, 2));
        sink.accept(batch(3, 4));
        sink.accept(LogLines.newBuilder().setCaughtUp(LogPosition.newBuilder().setNumber(4)).build());

        assertThat(sent.getLinesList().stream().map(line -> String.valueOf(line.getNumber()))
                .collect(Collectors.joining(" "))).isEqualTo(lines);
        assertThat(sent.getCaughtUp().getNumber()).isEqualTo(resumeAfter);
    }

    private static LogLines batch(int... numbers) {
        LogLines.Builder batch = LogLines.newBuilder();
        for (int number : numbers) {
            batch.addLines(LogLine.newBuilder().setNumber(number));
        }
        return batch.build();
    }
}
