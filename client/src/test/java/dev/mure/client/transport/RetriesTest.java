package dev.mure.client.transport;

import static dev.mure.client.transport.FailureKind.OUT_OF_SERVICE;
import static dev.mure.client.transport.FailureKind.PERMANENT;
import static dev.mure.client.transport.FailureKind.TIMEOUT;
import static dev.mure.client.transport.FailureKind.TRANSIENT;
import static dev.mure.client.transport.FailureKind.UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetriesTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final ManagerRing<String> managers = new ManagerRing<>(List.of("a", "b", "c"));
    private Duration now = Duration.ZERO;

    private Retries<String> retries(ManagerRing<String> ring, RetryBudget budget) {
        return new Retries<>(ring, budget, new Retries.Timer() {
            @Override
            public long nanoTime() {
                return now.toNanos();
            }

            @Override
            public void sleep(Duration delay) {
                now = now.plus(delay);
            }
        });
    }

    /** Fails every attempt, cycling through the failures, and returns the attempts as {@code manager@millis}. */
    private List<String> attempts(Retries<String> retries, FailureKind... failures) {
        List<String> attempts = new ArrayList<>();
        FailureKind failure;
        do {
            failure = failures[attempts.size() % failures.length];
            attempts.add(retries.manager() + "@" + now.toMillis());
            if (failure == TIMEOUT) {
                now = now.plus(retries.attemptTimeout());
            }
        } while (retries.shouldRetry(failure));
        return attempts;
    }

    @Test
    void backsOffAfterEachRoundUntilTheTimeout() {
        List<String> attempts = attempts(retries(managers, RetryBudget.failFast(Duration.ofSeconds(2))), TRANSIENT);

        assertThat(attempts).startsWith("a@0", "b@0", "c@0", "a@50").filteredOn(attempt -> attempt.startsWith("c"))
                .containsExactly("c@0", "c@50", "c@150", "c@350", "c@750", "c@1250", "c@1750");
        assertThat(now).hasSeconds(2);
    }

    @Test
    void doesNotRetryAPermanentFailure() {
        assertThat(attempts(retries(managers, RetryBudget.waitForReady(MINUTE)), PERMANENT)).containsExactly("a@0");
    }

    @Test
    void failsFastOnlyIfNoManagerOfARoundCanRecoverSoon() {
        assertThat(attempts(retries(managers, RetryBudget.failFast(MINUTE)), UNREACHABLE, OUT_OF_SERVICE))
                .containsExactly("a@0", "b@0", "c@0");

        attempts(retries(managers, RetryBudget.failFast(MINUTE)), UNREACHABLE, TRANSIENT, OUT_OF_SERVICE);
        assertThat(now).isEqualTo(MINUTE);
    }

    @Test
    void waitsForAClusterThatIsDown() {
        attempts(retries(managers, RetryBudget.waitForReady(MINUTE)), UNREACHABLE, OUT_OF_SERVICE);

        assertThat(now).isEqualTo(MINUTE);
    }

    @ParameterizedTest
    @CsvSource({"10, 0, a@0 b@4000 c@8000", "10, 10, a@0 b@14000", "60, 0, a@0 b@4000 c@12000 a@28050"})
    void doublesTheAttemptTimeoutButLeavesTimeForUntriedManagers(int timeout, int processing, String expected) {
        RetryBudget budget =
                RetryBudget.failFast(Duration.ofSeconds(timeout)).plusProcessingTime(Duration.ofSeconds(processing));

        assertThat(attempts(retries(managers, budget), TIMEOUT)).containsExactly(expected.split(" "));
    }

    @Test
    void givesASingleManagerTheLongestAttemptTimeout() {
        RetryBudget unlimited = RetryBudget.waitForReady(ChronoUnit.FOREVER.getDuration());

        assertThat(retries(new ManagerRing<>(List.of("a")), unlimited).attemptTimeout()).hasSeconds(32);
    }

    @Test
    void theNextCallSkipsAManagerThatFailed() {
        assertThat(retries(managers, RetryBudget.failFast(MINUTE)).shouldRetry(TIMEOUT)).isTrue();

        assertThat(retries(managers, RetryBudget.failFast(MINUTE)).manager()).isEqualTo("b");
    }

    @Test
    void resumesAStreamAtTheNextManagerWithAFreshBudget() {
        Retries<String> retries = retries(managers, RetryBudget.waitForReady(MINUTE));
        retries.onMessage();
        now = Duration.ofHours(1);

        assertThat(attempts(retries, TRANSIENT)).startsWith("a@3600000", "b@3600050", "c@3600050", "a@3600050");
        assertThat(now).isEqualTo(Duration.ofHours(1).plusMillis(50).plus(MINUTE));
    }

    @ParameterizedTest
    @CsvSource({"UNAVAILABLE, Other, TRANSIENT", "UNAVAILABLE, QuorumLost, OUT_OF_SERVICE",
        "UNAVAILABLE, ManagerLocked, OUT_OF_SERVICE", "UNKNOWN, Other, TRANSIENT",
        "UNKNOWN, AnswerForgotten, PERMANENT", "DEADLINE_EXCEEDED, Other, TIMEOUT", "CANCELED, Other, TRANSIENT",
        "ABORTED, Other, PERMANENT"})
    void classifiesErrors(Code code, String detail, FailureKind expected) {
        assertThat(FailureKind.of(code, List.of("mure.v1." + detail))).isEqualTo(expected);
    }
}
