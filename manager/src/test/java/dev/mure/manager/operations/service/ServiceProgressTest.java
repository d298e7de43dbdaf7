package dev.mure.manager.operations.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Mutation;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateOutcome;
import dev.mure.v1.UpdateOutcome.Result;
import org.junit.jupiter.api.Test;

/** Tests the progress of a service without a rollout. */
class ServiceProgressTest {
    private final Scenario web = Scenario.nodes(2);
    private UpdateGoal goal = UpdateGoals.stable();

    private ServiceProgress progress() {
        ServiceProgress progress = new ServiceViews(web.state()).progress(web.service(), goal, web.now());
        goal = progress.getService().getOutcome().getGoal();
        return progress;
    }

    private UpdateOutcome outcomeAfter(long millis) {
        web.advance(millis);
        return progress().getService().getOutcome();
    }

    @Test
    void scalingToZeroWaitsUntilTheTasksHaveStopped() {
        Task task = web.create("v1", 1).settle().newest(1);
        web.scale(0);
        progress();
        assertThat(outcomeAfter(6_000).getResult()).isEqualTo(Result.PENDING);

        web.observe(task, TaskState.TASK_STATE_SHUTDOWN);
        assertThat(outcomeAfter(1).getResult()).isEqualTo(Result.SUCCEEDED);
    }

    @Test
    void theDeadlineForATaskThatNeverStopsCountsFromItsKill() {
        web.create("v1", 1).settle().scale(0);
        long untilKill = outcomeAfter(1).getDueClockMillis() - web.now();

        assertThat(outcomeAfter(untilKill).getResult()).isEqualTo(Result.PENDING);
        assertThat(outcomeAfter(600_000).getResult()).isEqualTo(Result.PENDING);
        assertThat(outcomeAfter(1).getReason())
                .isEqualTo("service not stable: its tasks are still stopping, without progress for 10m0s");
    }

    @Test
    void scalingToZeroDoesNotWaitForANodeThatIsDown() {
        String node = web.create("v1", 1).settle().newest(1).getNodeId();
        web.scale(0).nodeDown(node);
        progress();

        assertThat(outcomeAfter(5_000).getResult()).isEqualTo(Result.SUCCEEDED);
    }

    @Test
    void hasTheOutputOfACrashUntilTheSlotRunsAgain() {
        Task task = web.create("v1", 2).settle().newest(2);
        Mutation.Builder crash = Mutation.newBuilder();
        crash.getObserveTaskBuilder().setTaskId(task.getId()).setNodeId(task.getNodeId())
                .setSessionId(web.state().node(task.getNodeId()).orElseThrow().getSession().getId())
                .getStatusBuilder().setState(TaskState.TASK_STATE_FAILED).addLastOutput("no database");
        web.commit(crash);
        assertThat(progress().getCrashedTask().getTask().getStatus().getLastOutputList())
                .containsExactly("no database");

        web.settleFor(6_000);
        assertThat(progress().hasCrashedTask()).isFalse();
    }

    @Test
    void namesTheNodeGraceThatHoldsASlot() {
        web.updateCluster(cluster -> cluster.setExtendedNodeGrace(Durations.fromMinutes(10)));
        web.nodeDown(web.create("v1", 2).settle().newest(1).getNodeId()).scale(3);

        assertThat(progress().getTasks(0).getTrouble())
                .isEqualTo("its node is down, and keeps it for the node grace of 10m0s unless drained");
    }
}
