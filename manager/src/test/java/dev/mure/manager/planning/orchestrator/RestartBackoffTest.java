package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.TaskState;
import org.junit.jupiter.api.Test;

/** Tests the restart backoff if the restart policy has no delay, and task preparation during a delay. */
class RestartBackoffTest {

    private static final TaskState FAILED = TaskState.TASK_STATE_FAILED;

    @Test
    void withoutADelayTheFirstRestartIsImmediateAndACrashLoopBacksOff() {
        Scenario web = Scenario.nodes(1).create("v1", 1, restart -> restart.setDelay(Durations.ZERO));
        web.observe(1, FAILED);
        assertThat(nextRestartDelay(web)).isZero();
        web.observe(1, FAILED);
        assertThat(nextRestartDelay(web)).isEqualTo(100);
        web.advance(100).observe(1, FAILED);
        assertThat(nextRestartDelay(web)).isEqualTo(200);
        web.advance(200).observe(1, FAILED);
        assertThat(nextRestartDelay(web)).isEqualTo(400);
    }

    @Test
    void aMaxDelayOfZeroDisablesBackoff() {
        Scenario web = Scenario.nodes(1)
                .create("v1", 1, restart -> restart.setDelay(Durations.ZERO).setMaxDelay(Durations.ZERO));
        web.observe(1, FAILED).observe(1, FAILED).observe(1, FAILED);
        assertThat(nextRestartDelay(web)).isZero();
    }

    @Test
    void aRejectedTaskIsNotRetriedBeforeTheDelayExpires() {
        Scenario web = Scenario.nodes(1).create("bad", 1).settle();
        assertThat(web.slot(1)).isEqualTo("bad shutdown/rejected, bad ready/pending");
        web.advance(4_999);
        assertThat(web.slot(1)).isEqualTo("bad shutdown/rejected, bad ready/pending");
        web.advance(1);
        assertThat(web.slot(1)).isEqualTo("bad shutdown/rejected, bad running/assigned");
        web.settle().advance(9_999);
        assertThat(web.newest(1).getNodeId()).isEmpty();
    }

    @Test
    void aCrashedTasksReplacementIsPreparedDuringTheDelay() {
        Scenario web = Scenario.nodes(1).create("crash", 1).settle();
        assertThat(web.slot(1)).isEqualTo("crash shutdown/failed, crash ready/ready");
    }

    private static long nextRestartDelay(Scenario web) {
        return web.newest(1).getRestart().getNotBeforeClockMillis() - web.now();
    }
}
