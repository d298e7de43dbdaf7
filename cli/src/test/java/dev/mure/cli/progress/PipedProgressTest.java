package dev.mure.cli.progress;

import static dev.mure.cli.testing.SampleViews.progress;
import static dev.mure.cli.testing.SampleViews.running;
import static dev.mure.v1.TaskState.TASK_STATE_FAILED;
import static dev.mure.v1.TaskState.TASK_STATE_PENDING;
import static dev.mure.v1.TaskState.TASK_STATE_PREPARING;
import static dev.mure.v1.TaskState.TASK_STATE_READY;
import static dev.mure.v1.TaskState.TASK_STATE_RUNNING;
import static dev.mure.v1.TaskState.TASK_STATE_STARTING;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.SampleViews;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.v1.Cell;
import dev.mure.v1.LastCheck;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the lines that a manager's progress messages produce without a terminal. */
class PipedProgressTest {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(bytes, false, UTF_8);
    private final FakeTime time = new FakeTime();
    private final LineDisplay display = new LineDisplay(out, time);
    private final WatchedConvergence convergence = new WatchedConvergence("redis", UpdateGoals.stable());

    private List<String> show(ServiceProgress progress) {
        convergence.observe(progress, time.nanoTime());
        return after(0);
    }

    private List<String> after(int seconds) {
        time.sleep(Duration.ofSeconds(seconds));
        bytes.reset();
        display.show(requireNonNull(convergence.snapshot(time.nanoTime())));
        return bytes.toString(UTF_8).lines().toList();
    }

    private static TaskView task(int slot, TaskState state, String error) {
        return SampleViews.task("t" + slot, slot, 1, TASK_STATE_RUNNING, state, 0, error);
    }

    private static ServiceProgress.Builder replicas(int replicas, TaskView... tasks) {
        ServiceProgress.Builder progress = progress(1, tasks).toBuilder();
        progress.getServiceBuilder().getSpecBuilder().getReplicatedBuilder().setReplicas(replicas);
        return progress;
    }

    private List<String> show(TaskState state, String error) {
        return show(replicas(1, task(1, state, error)).build());
    }

    @Test
    void printsALinePerChange() {
        assertThat(show(TASK_STATE_PREPARING, "")).containsExactly("overall progress: 0 out of 1 tasks");
        assertThat(after(2)).isEmpty();
        assertThat(after(1)).containsExactly("redis.1 is being prepared on h1");
        assertThat(show(TASK_STATE_READY, "")).isEmpty();
        assertThat(show(TASK_STATE_STARTING, "")).isEmpty();
        assertThat(after(3)).containsExactly("redis.1 is starting on h1");
        assertThat(show(TASK_STATE_RUNNING, "")).containsExactly("redis.1 runs on h1",
                "overall progress: 1 out of 1 tasks", "verify: Waiting 5 seconds to verify that tasks are stable...");
        assertThat(after(1)).isEmpty();
        assertThat(show(TASK_STATE_FAILED, "no\nmemory")).containsExactly("redis.1 on h1: no memory",
                "overall progress: 0 out of 1 tasks", "verify: Detected task failure");
        assertThat(show(replicas(1).build())).isEmpty();
        assertThat(show(TASK_STATE_FAILED, "no\nmemory")).isEmpty();
        show(TASK_STATE_RUNNING, "");
        assertThat(after(5)).containsExactly("verify: Service redis converged");
    }

    @Test
    void namesGlobalSlotsAndSlotsWithoutANode() {
        assertThat(show(progress(1, running(1, 1).toBuilder().setGlobal(true).build(),
                task(2, TASK_STATE_PENDING, "no suitable node").toBuilder().clearNodeName().build())))
                .startsWith("redis.h1 runs on h1", "redis.2: no suitable node");
    }

    @Test
    void printsTheWaitOfASlotAfterThreeSecondsAndOnlyOnce() {
        ServiceProgress.Builder update = progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, ""),
                task(1, TASK_STATE_STARTING, ""), running(2, 1)).toBuilder().setClockMillis(1_000);
        String wait = "redis.1 waits for the old task to stop";
        update.getRolloutBuilder().addWaitsBuilder().setSlot(1).setWords(wait).setUntilClockMillis(10_000)
                .setSuffix(" at most");

        assertThat(show(update.build())).containsExactly("overall progress: 0 out of 3 tasks");
        assertThat(after(3)).containsExactly(wait + ": 6s left at most");
        assertThat(show(update.setClockMillis(5_000).build())).isEmpty();
    }

    @Test
    void printsEachNewResultOfAStartingTasksCheckAtOnce() {
        TaskView.Builder starting = task(1, TASK_STATE_STARTING, "").toBuilder();
        LastCheck.Builder check = starting.getTaskBuilder().getStatusBuilder().getContainerBuilder()
                .getLastCheckBuilder().setOutcome("status 503");
        show(replicas(1, starting.build()).build());
        assertThat(after(3)).containsExactly("redis.1 waits for its health check on h1 (last result: status 503)");

        check.setOutcome("exit code 1").setOutput("no database");
        assertThat(show(replicas(1, starting.build()).build()))
                .containsExactly("redis.1 waits for its health check on h1 (last result: exit code 1: no database)");
        new TerminalDisplay(out, 100).show(requireNonNull(convergence.snapshot(time.nanoTime())));
        assertThat(bytes.toString(UTF_8)).contains("waiting: redis.1 waits for its health check on h1 (last result");
    }

    @Test
    void summarizesMoreThanTwentySlotsAtIntervals() {
        ServiceProgress.Builder many = replicas(21);
        for (int slot = 1; slot <= 21; slot++) {
            many.addTasks(task(slot, TASK_STATE_STARTING, "").toBuilder().setCell(Cell.CELL_STARTING));
        }
        assertThat(show(many.build())).containsExactly("slots: 21 starting", "overall progress: 0 out of 21 tasks");

        many.getTasksBuilder(0).setCell(Cell.CELL_FAILED);
        many.getServiceBuilder().setTrouble("redis.1: why");
        assertThat(show(many.build())).isEmpty();
        assertThat(after(5)).containsExactly("slots: 1 failed, 20 starting; redis.1: why");
        assertThat(after(5)).isEmpty();
    }

    @Test
    void showsTheOutputOfTheFirstCrashAndEndsWithTheLatest() {
        ServiceProgress.Builder crash = replicas(1).setCrashedTask(task(1, TASK_STATE_FAILED, ""));
        crash.getCrashedTaskBuilder().getTaskBuilder().getStatusBuilder().addLastOutput("first");
        assertThat(show(crash.build())).startsWith("last output of redis.1 on h1:", "  | first",
                "the whole log: mure service logs redis");

        crash.getCrashedTaskBuilder().getTaskBuilder().getStatusBuilder().setLastOutput(0, "second");
        assertThat(show(crash.build())).isEmpty();
        new TerminalDisplay(out, 80).show(requireNonNull(convergence.snapshot(0)));
        assertThat(bytes.toString(UTF_8)).contains("  | second");
        assertThat(convergence.evaluate(Duration.ofHours(1).toNanos())).isInstanceOfSatisfying(
                ConvergenceResult.Stopped.class, stopped -> assertThat(stopped.details()).contains("  | second"));
    }

    @Test
    void saysThatTasksAreStillStopping() {
        assertThat(show(replicas(0).setClockMillis(1_000).setAwaitedKillClockMillis(31_000).build()))
                .containsExactly("overall progress: 0 out of 0 tasks");
        assertThat(after(6)).containsExactly("waiting: tasks are stopping: 24s left at most");
        assertThat(show(replicas(0).build())).containsExactly("verify: Service redis converged");
    }

    @Test
    void announcesAnInstantRollbackBeforeItsSlots() {
        show(progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_UPDATING, "")));

        assertThat(show(progress(1, SampleViews.rollout(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED, "").toBuilder()
                .setToRevision(1).build(), running(1, 1))))
                .startsWith("rollback: update rolled back (target: revision 1)", "redis.1 runs on h1");
    }

    @Test
    void manySlowStartsFitOnASmallTerminalAndLeaveNoStrayLines() {
        TaskView[] tasks = new TaskView[15];
        for (int i = 0; i < tasks.length; i++) {
            TaskView.Builder starting = task(i + 1, TASK_STATE_STARTING, "").toBuilder();
            starting.getTaskBuilder().getStatusBuilder().getContainerBuilder().getLastCheckBuilder()
                    .setOutcome("exit code 1").setOutput("wget: can't connect to remote host: Connection refused");
            tasks[i] = starting.build();
        }
        show(replicas(15, tasks).build());

        assertThat(after(3)).hasSize(15).noneMatch(line -> line.startsWith("waiting: "));
        bytes.reset();
        new TerminalDisplay(out, 80).show(requireNonNull(convergence.snapshot(time.nanoTime())));
        assertThat(bytes.toString(UTF_8)).contains("Connection refused");
        assertThat(bytes.toString(UTF_8).split("\n")).hasSizeLessThan(24);
    }
}
