package dev.mure.manager.replication.raft.voters;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FollowerProgressTest {

    private final FollowerProgress progress = new FollowerProgress();

    @Test
    void aFollowerIsStalledAfterEightSecondsBehindAtOnePositionUntilItMoves() {
        sample(0, 10, 11);
        sample(7, 10, 11);
        assertThat(stalled(1, 10)).isEmpty();

        sample(8, 10, 11);
        assertThat(stalled(1, 10)).containsExactly("b");
        assertThat(stalled(1, 11)).isEmpty();
        assertThat(stalled(2, 10)).as("in another term").isEmpty();
    }

    @Test
    void aSlowFollowerIsNotStalled() {
        sample(0, 10, 100);
        sample(8, 11, 200);

        assertThat(stalled(1, 11)).isEmpty();
    }

    @Test
    void idleTimeDoesNotCount() {
        sample(0, 10, 10);
        sample(60, 10, 11);

        assertThat(stalled(1, 10)).isEmpty();
    }

    @Test
    void theTimeWhileItsProcessWasDownDoesNotCount() {
        sample(0, 10, 11);
        progress.forget("b");
        sample(60, 10, 11);

        assertThat(stalled(1, 10)).isEmpty();
    }

    private void sample(long second, long position, long committed) {
        progress.sample("b", 1, position, committed, TimeUnit.SECONDS.toNanos(second));
    }

    private Set<String> stalled(long term, long position) {
        return progress.stalled(term, () -> Map.of("b", position));
    }
}
