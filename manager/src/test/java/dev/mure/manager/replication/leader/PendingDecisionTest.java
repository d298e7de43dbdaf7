package dev.mure.manager.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class PendingDecisionTest {

    private static final Duration TIMEOUT = Duration.ofMillis(50);
    /** Monotonic time has an arbitrary origin, so it may overflow. */
    private static final long START_NANOS = Long.MAX_VALUE - 1;
    private static final long DEADLINE_NANOS = START_NANOS + TIMEOUT.toNanos();

    private final PendingDecision<String> decision =
            new PendingDecision<>((pending, now) -> DecisionResult.unchanged("done"), true, TIMEOUT, START_NANOS);

    @Test
    void aTimeoutWhileQueuedReportsThatNothingStarted() {
        decision.expire(DEADLINE_NANOS);
        assertThatThrownBy(decision::await).isInstanceOf(NotLeadingException.class)
                .hasMessage("the leader is too busy: not started within 50 ms");
        assertThat(decision.claim()).isFalse();
    }

    @Test
    void aTimeoutAfterTheClaimReportsAnUnknownOutcome() {
        assertThat(decision.claim()).isTrue();
        decision.expire(DEADLINE_NANOS);
        assertThatThrownBy(decision::await).isInstanceOf(OutcomeUnknownException.class)
                .hasMessage("not known to be committed after 50 ms");
    }

    @Test
    void doesNotExpireBeforeTheDeadline() throws Exception {
        decision.expire(DEADLINE_NANOS - 1);
        assertThat(decision.claim()).isTrue();
        decision.complete("done");
        decision.expire(DEADLINE_NANOS);
        assertThat(decision.await()).isEqualTo("done");
    }
}
