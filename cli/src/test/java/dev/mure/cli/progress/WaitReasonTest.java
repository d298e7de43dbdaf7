package dev.mure.cli.progress;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WaitReasonTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "delay: 8s left until the next slot|delay:  left until the next slot|delay: 5s left until the next slot",
        "canary: promoted in 1m2s if all its tasks stay healthy|canary: promoted in  if all its tasks stay"
                + " healthy|canary: promoted in 59s if all its tasks stay healthy",
        "web.1 runs on h1, min-healthy: 2s left|web.1 runs on h1, min-healthy:  left|web.1 runs on h1, min-healthy: 1s left",
        "web.1 waits for a node: x (start-deadline: 50s left)|web.1 waits for a node: x (start-deadline:  left)|web.1 waits for a node: x (start-deadline: 47s left)",
        "web.2 crash loop: 4 restarts in a row, next in 35s|web.2 crash loop: 4 restarts in a row, next in |web.2 crash loop: 4 restarts in a row, next in 32s",
        "web.2 waits for a node: no suitable node (1 node down)|web.2 waits for a node: no suitable node (1 node down)|web.2 waits for a node: no suitable node (1 node down)",
        "being prepared on n4 for 16s|being prepared on n4 for |being prepared on n4 for 16s",
        "nobody is left in 5 rooms|nobody is left in 5 rooms|nobody is left in 5 rooms"
    }, ignoreLeadingAndTrailingWhitespace = false)
    void countsDown(String line, String subject, String threeSecondsLater) {
        assertThat(WaitReason.of(line).withoutCountdown()).isEqualTo(subject);
        assertThat(WaitReason.of(line).after(Duration.ofSeconds(3))).isEqualTo(threeSecondsLater);
    }
}
