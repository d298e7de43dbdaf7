package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class RestartingLoopTest {

    private final RuntimeException bug = new IllegalStateException("bug");
    private final List<Throwable> logged = new ArrayList<>();
    private int runs;

    @Test
    void restartsALoopThatFailsButNotOneThatReturns() {
        new RestartingLoop(() -> {
            if (++runs == 1) {
                throw bug;
            }
        }, (_, failure) -> logged.add(failure)).run();

        assertThat(runs).isEqualTo(2);
        assertThat(logged).containsExactly(bug);
    }

    @Test
    void doesNotRestartAnInterruptedThread() {
        new RestartingLoop(() -> {
            runs++;
            Thread.currentThread().interrupt();
            throw bug;
        }, (_, failure) -> logged.add(failure)).run();

        assertThat(runs).isEqualTo(1);
    }
}
