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
    private static final long BEGUN = Long.MAX_VALUE - 1;
    private static final long OVER = BEGUN + TIMEOUT.toNanos();

    private final PendingDecision<String> ticket =
            new PendingDecision<>((pending, now) -> DecisionResult.unchanged("done"), TIMEOUT, BEGUN);

    @Test
    void whoWaitedInVainKnowsThatNothingWasBegun() {
        ticket.expire(OVER);
        assertThatThrownBy(ticket::await).isInstanceOf(NotLeadingException.class)
                .hasMessage("the leader is too busy: not started within 50 ms");
        assertThat(ticket.claim()).isFalse();
    }

    @Test
    void whoWaitedForACommitInVainDoesNotKnowItsOutcome() {
        assertThat(ticket.claim()).isTrue();
        ticket.expire(OVER);
        assertThatThrownBy(ticket::await).isInstanceOf(OutcomeUnknownException.class)
                .hasMessage("not known to be committed after 50 ms");
    }

    @Test
    void nobodyIsSentAwayBeforeTheirTime() throws Exception {
        ticket.expire(OVER - 1);
        assertThat(ticket.claim()).isTrue();
        ticket.complete("done");
        ticket.expire(OVER);
        assertThat(ticket.await()).isEqualTo("done");
    }
}
