package dev.mure.manager.api.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The test timeout is far shorter than {@link #LONG_TIMEOUT}, so a missed signal fails the test. */
@Timeout(20)
class LeaderChangeSignalTest {

    private static final Duration LONG = Duration.ofMinutes(10);

    private final LeaderChangeSignal news = new LeaderChangeSignal();

    @Test
    void wakesAllThatWait() throws Exception {
        int seen = news.generation();
        Thread one = Thread.ofVirtual().start(() -> await(seen));
        Thread other = Thread.ofVirtual().start(() -> await(seen));
        news.signal();
        one.join();
        other.join();
    }

    @Test
    void newsBetweenTheLookAndTheWaitIsNotMissed() throws Exception {
        int seen = news.generation();
        news.signal();
        news.await(seen, LONG);
        assertThat(news.generation()).isNotEqualTo(seen);
    }

    @Test
    void withoutNewsTheWaitEnds() throws Exception {
        news.await(news.generation(), Duration.ofMillis(1));
    }

    private void await(int seen) {
        try {
            news.await(seen, LONG);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
