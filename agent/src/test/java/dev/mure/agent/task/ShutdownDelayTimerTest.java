package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ShutdownDelayTimerTest {

    @Test
    void measuresFromTheFirstDelayedAssignmentToTheFirstUndelayedOne() {
        ShutdownDelayTimer timer = new ShutdownDelayTimer();
        timer.update(false, 1);
        timer.update(true, 10);
        timer.update(true, 20);
        assertThat(timer.elapsed()).isZero();
        timer.update(false, 50);
        timer.update(false, 90);
        assertThat(timer.elapsed()).hasNanos(40);
    }
}
