package dev.mure.agent.task.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.FailedCheck;
import dev.mure.v1.LastCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CheckObserverTest {

    private static List<LastCheck> reported(List<FailedCheck> failures) {
        List<LastCheck> results = new ArrayList<>();
        for (FailedCheck failure : failures) {
            CheckObserver.next(results.isEmpty() ? LastCheck.getDefaultInstance() : results.getLast(), failure)
                    .ifPresent(results::add);
        }
        return results;
    }

    @Test
    void onlyANewOutcomeOrItsFirstOutputIsReported() {
        assertThat(reported(List.of(FailedCheck.exited(7, ""), FailedCheck.exited(7, "refused after 1 ms"),
                FailedCheck.exited(7, "refused after 2 ms"), FailedCheck.exited(7, ""), FailedCheck.TIMED_OUT)))
                .map(check -> check.getOutcome() + "|" + check.getOutput())
                .containsExactly("exit code 7|", "exit code 7|refused after 1 ms", "timed out|");
    }

    @Test
    void aTaskHasFiveResultsAtMost() {
        assertThat(reported(IntStream.range(1, 50).mapToObj(code -> FailedCheck.exited(code, "")).toList())).hasSize(5);
    }

    @Test
    void theOutputIsItsLastLineWithoutControlCharacters() {
        assertThat(reported(List.of(FailedCheck.exited(22, "% Total\n  0\r100\r\033[31mcurl: (22) 500\n\n"))))
                .map(LastCheck::getOutput).containsExactly("curl: (22) 500");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "群", "😀"})
    void aResultFitsInto200Bytes(String character) {
        for (int length = 1; length < 300; length++) {
            assertThat(reported(List.of(new FailedCheck(character.repeat(length), character.repeat(5_000)))))
                    .singleElement().matches(check -> check.getSerializedSize() <= 200);
        }
    }
}
