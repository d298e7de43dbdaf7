package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.RestartDelay;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.traffic.DelayedStops;
import dev.mure.manager.planning.traffic.HeldStops;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;

/** Describes the condition that a slot waits for in a rollout. */
final class WaitText {

    static final String FIRST_BATCH = "monitoring the first batch";
    static final String PROBATION = "monitoring after a failure";

    private static final long DEADLINE_WARNING_MILLIS = 60_000;
    /** Minimum number of consecutive restarts that is reported as a crash loop. */
    private static final int CRASH_LOOP_RESTARTS = 2;

    private final ClusterState state;
    private final long nowMillis;
    private final TaskProblem taskProblems;
    private final DelayedStops delays;
    private final SlowStops slowStops;

    WaitText(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.taskProblems = new TaskProblem(state);
        this.delays = new DelayedStops(state);
        this.slowStops = new SlowStops(state, nowMillis);
    }

    /** Returns the slot's wait condition; empty if the slot is not waiting. */
    Optional<WaitCondition> of(SlotView slot) {
        Optional<WaitCondition> waiting = slot.isInProgress()
                ? Optional.of(inProgress(slot).withSuffix(deadlineSuffix(slot)))
                : failingCheck(slot).or(() -> retry(slot)).or(() -> crashLoop(slot)).or(() -> notRestarted(slot.slot()))
                        .or(() -> stopping(slot));
        return waiting.map(condition -> condition.forSlot(SlotName.of(state, slot.slot().tasks().getLast())));
    }

    private WaitCondition inProgress(SlotView slot) {
        return slot.newTask()
                .map(task -> inProgress(slot, task))
                .or(() -> retry(slot))
                .or(() -> crashLoop(slot))
                .orElseGet(() -> new WaitCondition(Gate.NODE, "waits for its new task"));
    }

    private WaitCondition inProgress(SlotView slot, Task task) {
        String onNode = " on " + nodeName(task.getNodeId());
        String reason = task.getStatus().getError().isEmpty() ? "" : ": " + task.getStatus().getError();
        return switch (slot.timeline().phase()) {
            case SCHEDULING -> new WaitCondition(Gate.NODE, "waits for a node" + reason).withSuffix(killSuffix(slot));
            case PREPARING -> new WaitCondition(Gate.PREPARATION, "is being prepared" + onNode + reason);
            case STOPPING -> stopping(slot).orElseThrow();
            case PREPARED -> prepared(slot, task, onNode);
            case STARTING -> starting(task, onNode);
            case FAILING_CHECK -> failingCheck(slot).orElseThrow();
            case HELD -> new WaitCondition(Gate.HEALTH_CHECK,
                    "runs" + onNode + ", and keeps its old task while another new task fails its health check");
            case MIN_HEALTHY -> running(slot, onNode, "min-healthy");
            case FIRST_BATCH -> running(slot, onNode, FIRST_BATCH);
            case PROBATION -> running(slot, onNode, PROBATION);
            case HEALTHY -> new WaitCondition(Gate.MIN_HEALTHY, "runs" + onNode);
            case QUEUED, DELAY, HOLDING_LANE, SETTLED -> throw new IllegalStateException("the slot is not in progress");
        };
    }

    private WaitCondition prepared(SlotView slot, Task task, String onNode) {
        return crashLoop(slot)
                .or(() -> taskProblems.dataWaitReason(task)
                        .or(() -> oldTaskWait(slot.slot(), task))
                        .map(other -> new WaitCondition(Gate.OLD_TASK, "is prepared" + onNode + ", " + other)))
                .orElseGet(() -> new WaitCondition(Gate.START, "is prepared" + onNode + ", about to start"));
    }

    private WaitCondition starting(Task task, String onNode) {
        if (taskProblems.hasHealthCheck(task)) {
            return new WaitCondition(Gate.HEALTH_CHECK, "waits for its health check" + onNode);
        }
        List<Integer> closedPorts = task.getStatus().getContainer().getClosedPortsList();
        return new WaitCondition(Gate.START, "is starting" + onNode
                + (closedPorts.isEmpty() ? "" : ", and does not listen on port " + closedPorts.getFirst() + " yet"));
    }

    private Optional<WaitCondition> failingCheck(SlotView slot) {
        return slot.newTask().filter(_ -> slot.timeline().failsCheck()).map(task -> new WaitCondition(Gate.HEALTH_CHECK,
                "runs on " + nodeName(task.getNodeId()) + ", but " + HealthCheckCauses.FAILS_CHECK));
    }

    private WaitCondition running(SlotView slot, String onNode, String wait) {
        return WaitCondition.until(Gate.MIN_HEALTHY, "runs" + onNode + ", " + wait, slot.timeline().phaseEndsAt(),
                nowMillis);
    }

    private Optional<WaitCondition> stopping(SlotView slot) {
        return shutdownDelay(slot.slot()).map(delay -> delay.withSuffix(killSuffix(slot)))
                .or(() -> slot.timeline().awaitedStop().map(slowStops::waitFor));
    }

    private String killSuffix(SlotView slot) {
        return slot.timeline().awaitedStop().map(stop -> "; " + slowStops.describe(stop)).orElse("");
    }

    private Optional<WaitCondition> shutdownDelay(Slot slot) {
        for (Task task : slot.tasks()) {
            long end = delays.endMillis(task).orElse(0);
            if (end > nowMillis) {
                return Optional.of(WaitCondition.until(Gate.OLD_TASK,
                        "keeps its old task serving on " + nodeName(task.getNodeId()) + ", shutdown-delay", end,
                        nowMillis));
            }
        }
        return Optional.empty();
    }

    private Optional<String> oldTaskWait(Slot slot, Task task) {
        boolean desiredRunning = task.getDesired().getState() == TaskState.TASK_STATE_RUNNING;
        Optional<Task> other = slot.otherTasks(task)
                .stream()
                .filter(candidate -> !EffectiveTaskState.isReleased(state, candidate))
                .findFirst();
        boolean startsAlongside = desiredRunning && task.getDesired().getStartAfterStopOf().isEmpty();
        if (other.isEmpty() || startsAlongside) {
            return Optional.empty();
        }
        String onNode = nodeName(other.get().getNodeId());
        if (TaskStates.isDesired(other.get())) {
            return Optional.of("waits until the old task on " + onNode + " may be stopped");
        }
        String stopDelayReason = HeldStops.delayReason(state, other.get());
        return Optional.of("waits for the shutdown of the old task on " + onNode
                + (stopDelayReason.isEmpty() ? "" : ", which " + stopDelayReason));
    }

    private Optional<WaitCondition> retry(SlotView slot) {
        return slot.progress().filter(progress -> progress.getRetryClockMillis() > nowMillis).map(progress -> {
            String failed = "failed" + failureSuffix(progress);
            return new WaitCondition(Gate.RETRY, failed + "; waiting to retry", progress.getRetryClockMillis(),
                    failed + "; retrying in "
                            + GoDuration.formatRemaining(progress.getRetryClockMillis() - nowMillis));
        });
    }

    private String failureSuffix(SlotProgress progress) {
        return state.task(progress.getFailedTaskId())
                .map(task -> task.getStatus().getError())
                .filter(error -> !error.isEmpty())
                .map(error -> " (" + error + ")")
                .orElse("");
    }

    private Optional<WaitCondition> crashLoop(SlotView slot) {
        return slot.newTask()
                .filter(task -> task.getRestart().getInARow() >= CRASH_LOOP_RESTARTS && !TaskStates.isRunning(task))
                .map(this::crashLoop);
    }

    private WaitCondition crashLoop(Task task) {
        String loop = TaskProblem.describeCrashLoop(task.getRestart().getInARow());
        String reason = taskProblems.describe(task).isEmpty() ? "" : " (" + taskProblems.describe(task) + ")";
        long next = RestartDelay.endMillis(state, task);
        return next > nowMillis
                ? new WaitCondition(Gate.RETRY, loop + reason + "; waiting to retry", next,
                        loop + ", next in " + GoDuration.formatRemaining(next - nowMillis) + reason)
                : new WaitCondition(Gate.RETRY, loop + reason);
    }

    /** Nothing runs, and nothing will. */
    private Optional<WaitCondition> notRestarted(Slot slot) {
        return slot.desiredTasks().isEmpty()
                ? slot.lastDesired().map(taskProblems::describe).filter(reason -> !reason.isEmpty())
                        .map(reason -> new WaitCondition(Gate.GIVEN_UP, "ended: " + reason))
                : Optional.empty();
    }

    private String deadlineSuffix(SlotView slot) {
        return slot.progress().map(SlotProgress::getDeadlineClockMillis)
                .filter(at -> at > 0 && at - nowMillis <= DEADLINE_WARNING_MILLIS)
                .filter(_ -> slot.timeline().awaitedStop().isEmpty())
                .map(at -> " (start-deadline: " + GoDuration.formatRemaining(at - nowMillis) + " left)")
                .orElse("");
    }

    private String nodeName(String nodeId) {
        return state.node(nodeId).map(Node::getName).orElse(nodeId);
    }
}
