package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.Handover;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class ShutdownHandoverTest {

    private static final Handover POSSIBLE = Handover.newBuilder().setPossible(true).build();

    private final AtomicInteger calls = new AtomicInteger();

    /** The last response is repeated. */
    private ShutdownHandover withResponses(Handover... responses) {
        return new ShutdownHandover(() -> responses[Math.min(calls.getAndIncrement(), responses.length - 1)]);
    }

    private static Handover remaining(int tasks) {
        return POSSIBLE.toBuilder().setStarted(true).setRemainingTasks(tasks).build();
    }

    @Test
    void waitsUntilTheTasksHaveLeft() throws InterruptedException {
        ShutdownHandover handover = withResponses(POSSIBLE, POSSIBLE, remaining(1), remaining(0));

        handover.run(AgentOptions.MAX_HANDOVER_TIMEOUT);

        assertThat(handover.isAnnounced()).isTrue();
        assertThat(calls).hasValue(4);
    }

    @Test
    void theOnlyNodeAndOneWithoutAQuorumShutDownAtOnce() throws InterruptedException {
        ShutdownHandover withoutQuorum = new ShutdownHandover(() -> {
            calls.incrementAndGet();
            throw new IOException("no quorum");
        });
        for (ShutdownHandover handover : List.of(withResponses(Handover.getDefaultInstance()), withoutQuorum)) {
            handover.run(AgentOptions.MAX_HANDOVER_TIMEOUT);
            assertThat(handover.isAnnounced()).isFalse();
        }
        assertThat(calls).hasValue(2);
    }

    @Test
    @Timeout(30)
    void tasksThatDoNotLeaveAreAwaitedOnlyUntilTheTimeout() throws InterruptedException {
        ShutdownHandover handover = withResponses(remaining(1));

        handover.run(Duration.ofSeconds(2));

        assertThat(handover.isAnnounced()).isTrue();
    }
}
