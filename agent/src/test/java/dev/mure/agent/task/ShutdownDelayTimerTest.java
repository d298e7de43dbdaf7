package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ShutdownDelayTimerTest {

    @Test
    void measuresFromTheFirstDelayedAssignmentToTheStopOrder() {
        ShutdownDelayTimer timer = new ShutdownDelayTimer();
        timer.note(false, 1);
        timer.note(true, 10);
        timer.note(true, 20);
        assertThat(timer.elapsed()).isZero();
        timer.note(false, 50);
        timer.note(false, 90);
        assertThat(timer.elapsed()).hasNanos(40);
    }
}
