package dev.mure.manager.api.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The test timeout is far shorter than {@link #LONG_TIMEOUT}, so a missed signal fails the test. */
@Timeout(20)
class LeaderChangeSignalTest {

    private static final Duration LONG_TIMEOUT = Duration.ofMinutes(10);

    private final LeaderChangeSignal leaderChange = new LeaderChangeSignal();

    @Test
    void wakesAllWaiters() throws Exception {
        int generation = leaderChange.generation();
        Thread first = Thread.ofVirtual().start(() -> await(generation));
        Thread second = Thread.ofVirtual().start(() -> await(generation));
        leaderChange.signal();
        first.join();
        second.join();
    }

    @Test
    void doesNotMissASignalBetweenTheCheckAndTheWait() throws Exception {
        int generation = leaderChange.generation();
        leaderChange.signal();
        leaderChange.await(generation, LONG_TIMEOUT);
        assertThat(leaderChange.generation()).isNotEqualTo(generation);
    }

    @Test
    void timesOutWithoutASignal() throws Exception {
        leaderChange.await(leaderChange.generation(), Duration.ofMillis(1));
    }

    private void await(int generation) {
        try {
            leaderChange.await(generation, LONG_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
