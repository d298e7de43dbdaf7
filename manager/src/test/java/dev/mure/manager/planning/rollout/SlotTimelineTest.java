package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.v1.Node;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.TaskState;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Follows a slot through its phases. */
class SlotTimelineTest {

    private final Scenario web = Scenario.nodes(1).create("v1", 2).settleFor(5_000);

    @Test
    void stopFirst() {
        web.availability("n1", Node.Availability.PAUSE).updatePolicy(
                update -> update.setMinHealthy(Durations.fromSeconds(3)).setDelay(Durations.fromSeconds(7)));
        web.update("v2");
        assertThat(phase(1)).isEqualTo("SCHEDULING");
        assertThat(phase(2)).isEqualTo("QUEUED");
        web.availability("n1", Node.Availability.ACTIVE);
        assertThat(phase(1)).isEqualTo("PREPARING");
        web.observe(1, TaskState.TASK_STATE_READY).advance(4_000);
        assertThat(phase(1)).isEqualTo("STOPPING for 6000 ms");
        web.observe(web.oldest(1), TaskState.TASK_STATE_SHUTDOWN).observe(1, TaskState.TASK_STATE_STARTING);
        assertThat(phase(1)).isEqualTo("STARTING");
        web.observe(1, TaskState.TASK_STATE_RUNNING);
        assertThat(phase(1)).isEqualTo("MIN_HEALTHY for 3000 ms");
        web.advance(3_000);
        assertThat(phase(1)).isEqualTo("DELAY for 7000 ms");
        web.advance(7_000);
        assertThat(phase(1)).isEqualTo("SETTLED");
    }

    @Test
    void theWaitThatEndsLastNamesThePhase() {
        web.updatePolicy(update -> update.setDelay(Durations.fromSeconds(2))).update("v2").settle();
        assertThat(phase(1)).isEqualTo("PROVING for 5000 ms");
        web.advance(5_000).settle();
        assertThat(phase(2)).isEqualTo("DELAY for 2000 ms");
    }

    @Test
    void removingAStoppingTaskDoesNotPostponeItsKill() {
        web.update("v2").observe(1, TaskState.TASK_STATE_READY).advance(4_000).scale(0);
        assertThat(TaskStop.of(web.state(), web.oldest(1))).map(TaskStop::killAtMillis).contains(web.now() + 6_000);
    }

    private String phase(int slot) {
        SlotProgress progress = RolloutStates.progressOf(web.rollout(), slot)
                .orElseGet(() -> SlotProgress.newBuilder().setSlot(slot).build());
        SlotTimeline timeline = new SlotTimeline.Rules(web.state(), web.service(), web.rollout(), web.now())
                .timelineOf(progress, Optional.of(web.newest(slot)));
        long end = timeline.phaseEndsAt();
        return timeline.phase() + (end == SlotTimeline.UNKNOWN ? "" : " for " + (end - web.now()) + " ms");
    }
}
