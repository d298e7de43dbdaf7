package dev.mure.client.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateOutcome;
import dev.mure.v1.UpdateOutcome.Result;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests tolerated failures and timers. The CLI's convergence tests cover the other outcomes, with their exit codes. */
class OutcomeRuleTest {
    private static final long NOW = 100_000;

    /** Returns a service with two replicas, and one running task for each digit, which is its age in seconds. */
    private static ServiceProgress.Builder service(String ages) {
        ServiceProgress.Builder progress = ServiceProgress.newBuilder();
        for (int i = 0; i < ages.length(); i++) {
            Task.Builder task = progress.addTasksBuilder().setUpToDate(true).getTaskBuilder();
            task.getStatusBuilder().setState(TaskState.TASK_STATE_RUNNING)
                    .setRunningClockMillis(NOW - 1000L * Character.digit(ages.charAt(i), 10));
        }
        progress.getServiceBuilder().setRevision(2).getSpecBuilder().getReplicatedBuilder().setReplicas(2);
        return progress;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            99 | 0 | SUCCEEDED   | false | update completed
            9  | 0 | SUCCEEDED   | true  | service updated, but 1 out of 2 new tasks are not stable
            91 | 0 | SUCCEEDED   | true  | service updated, but 1 out of 2 new tasks are not stable
            '' | 2 | SUCCEEDED   | true  | service updated, but 2 out of 2 new tasks are not stable
            11 | 0 | PENDING     | false | ''
            '' | 0 | NOT_SERVING | false | service updated, but no task runs
            """)
    void anUpdateThatToleratedFailuresSucceedsUnlessNoTaskRuns(String ages, int oldTasks, Result result,
            boolean degraded, String reason) {
        ServiceProgress.Builder progress = service(ages);
        progress.getRolloutBuilder().setFailed(2);
        progress.getServiceBuilder().setRunningTasks(ages.length() + oldTasks).getRolloutBuilder().setToRevision(2)
                .setState(RolloutState.ROLLOUT_STATE_COMPLETED).setMessage("update completed");

        assertThat(OutcomeRule.decide(UpdateGoals.update(2), progress.build(), NOW))
                .extracting(UpdateOutcome::getResult, UpdateOutcome::getDegraded, UpdateOutcome::getReason)
                .containsExactly(result, degraded, reason);
    }

    @Test
    void anUpdateThatHasPassedASlotSucceedsAndNamesIt() {
        ServiceProgress.Builder progress = service("99");
        progress.getRolloutBuilder().setPassedSlots("no node has room for web.3");
        progress.getServiceBuilder().getRolloutBuilder().setToRevision(2)
                .setState(RolloutState.ROLLOUT_STATE_COMPLETED);

        assertThat(OutcomeRule.decide(UpdateGoals.update(2), progress.build(), NOW))
                .extracting(UpdateOutcome::getResult, UpdateOutcome::getDegraded, UpdateOutcome::getReason)
                .containsExactly(Result.SUCCEEDED, true, "service updated, but no node has room for web.3");
    }

    @ParameterizedTest
    @CsvSource({"TASK_STATE_PENDING, '', PENDING", "TASK_STATE_STARTING, '', PENDING",
        "TASK_STATE_PENDING, no suitable node, SUCCEEDED", "TASK_STATE_RUNNING, '', SUCCEEDED"})
    void aRollbackWaitsForTheNodesThatItRefills(TaskState state, String error, Result result) {
        ServiceProgress.Builder progress = service("90");
        progress.getTasksBuilder(1).getTaskBuilder().getStatusBuilder().setState(state).setError(error);
        progress.getServiceBuilder().setDesiredTasks(2).getSpecBuilder().getGlobalBuilder();
        progress.getServiceBuilder().getRolloutBuilder().setToRevision(2)
                .setState(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        UpdateGoal goal = UpdateGoal.newBuilder().setKind(UpdateGoal.Kind.ROLLBACK).build();

        assertThat(OutcomeRule.decide(goal, progress.build(), NOW).getResult()).isEqualTo(result);
    }

    @Test
    void aTaskThatFailsAfterAnEarlyPassIsNotStable() {
        ServiceProgress.Builder progress = service("99");
        UpdateOutcome first = OutcomeRule.decide(UpdateGoals.stable(), progress.build(), NOW - 5000);

        progress.getTasksBuilder(0).getTaskBuilder().getStatusBuilder().getContainerBuilder()
                .setProvisionalHealth(ProvisionalHealth.FAILING);

        assertThat(OutcomeRule.decide(first.getGoal(), progress.build(), NOW).getResult()).isEqualTo(Result.PENDING);
    }

    @Test
    void theGoalCarriesTheMonitorPeriodWhichAnUnobservedRestartBeginsAgain() {
        UpdateOutcome first = OutcomeRule.decide(UpdateGoals.stable(), service("99").build(), NOW - 5000);

        assertThat(first.getDueClockMillis()).isEqualTo(NOW);
        assertThat(OutcomeRule.decide(first.getGoal(), service("99").build(), NOW - 1)).isEqualTo(first);
        assertThat(OutcomeRule.decide(first.getGoal(), service("99").build(), NOW).getResult())
                .isEqualTo(Result.SUCCEEDED);
        assertThat(OutcomeRule.decide(first.getGoal(), service("91").build(), NOW).getDueClockMillis())
                .isEqualTo(NOW + 4000);
    }

    @ParameterizedTest
    @CsvSource({"0,500,500ms", "1,500,1.5s", "20,0,20s", "600,0,10m0s", "3605,0,1h0m5s"})
    void reportsTheProgressDeadlineWhenItIsDue(int seconds, int millis, String text) {
        ServiceProgress.Builder progress = service("9");
        progress.getServiceBuilder().getSpecBuilder().getUpdateBuilder().getProgressDeadlineBuilder()
                .setSeconds(seconds).setNanos(millis * 1_000_000);
        UpdateOutcome first = OutcomeRule.decide(UpdateGoals.stable(), progress.build(), NOW);

        assertThat(OutcomeRule.decide(first.getGoal(), progress.build(), first.getDueClockMillis()).getReason())
                .isEqualTo("service not stable: 1 out of 2 tasks run, without progress for " + text);
    }
}
