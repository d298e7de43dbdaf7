package dev.mure.manager.planning.start;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.StartPermit;
import dev.mure.manager.planning.start.StartGate.Decision;
import dev.mure.v1.Node;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the decisions on the other tasks of a slot. The tests of the fences cover those on data. */
class StartGateTest {

    private static final TaskState READY = TaskState.TASK_STATE_READY;

    private static Decision decide(Scenario web) {
        return new StartGate(web.state()).decide(web.newest(1), web.now());
    }

    /** Drains the node of the only task, whose successor goes to n2. */
    private static Scenario drained() {
        return Scenario.nodes(1).create("v1", 1).settleFor(5_000).availability("n2", Node.Availability.ACTIVE)
                .nodeUp("n2").availability("n1", Node.Availability.DRAIN);
    }

    @Test
    void waitsUntilTheOldTaskIsAskedToStopAndHasTerminated() {
        Scenario web = drained();
        assertThat(decide(web)).isEqualTo(new Decision.OldTaskStays(web.oldest(1)));

        web.observe(1, READY);
        assertThat(decide(web)).isEqualTo(new Decision.OldTaskStops(web.oldest(1)));

        web.observe(web.oldest(1), TaskState.TASK_STATE_SHUTDOWN);
        assertThat(decide(web))
                .isEqualTo(new Decision.Start(new StartPermit(web.newest(1), Optional.empty()), List.of()));
    }

    @Test
    void leavesTheWaitToTheAgentThatHasBothTasks() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settleFor(5_000).update("v2").observe(1, READY);

        assertThat(decide(web))
                .isEqualTo(new Decision.Start(new StartPermit(web.newest(1), Optional.of(web.oldest(1))), List.of()));
    }

    @Test
    void waitsForTheRestartDelay() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settleFor(5_000).observe(1, TaskState.TASK_STATE_FAILED);

        assertThat(decide(web)).isEqualTo(new Decision.Delay(web.now() + 5_000));
    }

    @Test
    void givesUpALostTaskOnlyForAPreparedOne() {
        Scenario web = Scenario.nodes(2).create("v1", 1).settleFor(5_000);
        web.nodeDown(web.newest(1).getNodeId()).advance(5_000);

        assertThat(decide(web)).isEqualTo(new Decision.Unprepared());
    }
}
