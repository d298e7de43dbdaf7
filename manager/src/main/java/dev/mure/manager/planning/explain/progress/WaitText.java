package dev.mure.manager.planning.explain.progress;

import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.services.HealthCheckCauses;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.planning.rollout.StopGate;
import dev.mure.manager.planning.rollout.StopWaits;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.RestartDelay;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.DelayedStops;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.HealthChecks;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Describes the condition that a slot waits for in a rollout. */
final class WaitText {

    static final String FIRST_BATCH = "monitoring the first batch";
    static final String PROBATION = "monitoring after a failure";

    private static final String AT_MOST = " at most";

    private static final long DEADLINE_WARNING_MILLIS = 60_000;
    /** Minimum number of consecutive restarts that is reported as a crash loop. */
    private static final int CRASH_LOOP_RESTARTS = 2;

    private final ClusterState state;
    private final long nowMillis;
    private final TaskProblem taskProblems;
    private final DelayedStops delays;
    private final Map<String, Optional<StopGate>> gateByService = new HashMap<>();

    WaitText(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.taskProblems = new TaskProblem(state);
        this.delays = new DelayedStops(state);
    }

    /**
     * Returns the slot's wait condition, without its name; empty if the slot is not waiting.
     *
     * @param overdue true if the slot takes longer than estimated
     */
    Optional<WaitCondition> of(SlotView slot, boolean overdue) {
        return slot.isInProgress()
                ? Optional.of(withDeadline(inProgress(slot), slot, overdue))
                : failingCheck(slot).or(() -> retry(slot)).or(() -> crashLoop(slot)).or(() -> notRestarted(slot.slot()))
                        .or(() -> stopping(slot));
    }

    /** Returns the wait of a slot that no rollout updates, if it waits for an old task or for a health check. */
    Optional<WaitCondition> outsideRollout(Slot slot, StopWaits stopWaits) {
        Task task = slot.tasks().getLast();
        if (!task.getStatus().getError().isEmpty()) {
            return Optional.empty();
        }
        return task.getStatus().getContainer().hasLastCheck()
                ? Optional.of(starting(task, " on " + nodeName(task.getNodeId())))
                : stopWaits.of(slot, nowMillis).map(stop -> waitFor(slot, stop));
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
            case SCHEDULING -> slot.timeline().awaitedStop()
                    .map(stop -> new WaitCondition(Gate.NODE, "waits for a node" + reason + ", while old tasks stop",
                            stop.killAtMillis(), AT_MOST))
                    .orElse(new WaitCondition(Gate.NODE, "waits for a node" + reason));
            case PREPARING -> new WaitCondition(Gate.PREPARATION, "is being prepared" + onNode + reason);
            case STOPPING -> stopping(slot).orElseThrow();
            case PREPARED -> prepared(slot, task, onNode);
            case STARTING -> starting(task, onNode);
            case FAILING_CHECK -> failingCheck(slot).orElseThrow();
            case FROZEN -> new WaitCondition(Gate.HEALTH_CHECK,
                    "runs" + onNode + ", and " + describe(StopGate.Rule.HEALTH_CHECK));
            case MIN_HEALTHY -> running(slot, onNode, "min-healthy");
            case FIRST_BATCH -> running(slot, onNode, FIRST_BATCH);
            case PROBATION -> running(slot, onNode, PROBATION);
            case HEALTHY -> new WaitCondition(Gate.MIN_HEALTHY, "runs" + onNode);
            case QUEUED, DELAY, PROVING, SETTLED -> throw new IllegalStateException("the slot is not in progress");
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
        String lastResult = HealthChecks.describeLastResult(task.getStatus());
        if (taskProblems.hasHealthCheck(task) || !lastResult.isEmpty()) {
            return new WaitCondition(Gate.HEALTH_CHECK, "waits for its health check" + onNode + lastResult);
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
        return new WaitCondition(Gate.MIN_HEALTHY, "runs" + onNode + ", " + wait, slot.timeline().phaseEndsAt());
    }

    private Optional<WaitCondition> stopping(SlotView slot) {
        return shutdownDelay(slot.slot())
                .or(() -> slot.timeline().awaitedStop().map(stop -> waitFor(slot.slot(), stop)));
    }

    /** Mentions no kill, because nearly all tasks stop long before it. */
    private WaitCondition waitFor(Slot slot, TaskStop stop) {
        boolean own =
                stop.task().getServiceId().equals(slot.id().serviceId()) && stop.task().getSlot() == slot.number();
        return new WaitCondition(Gate.OLD_TASK,
                "waits for " + (own ? "the old task" : "the old " + SlotName.of(state, stop.task())) + " to stop",
                stop.killAtMillis(), AT_MOST);
    }

    private Optional<WaitCondition> shutdownDelay(Slot slot) {
        for (Task task : slot.tasks()) {
            long end = delays.endMillis(task).orElse(0);
            if (end > nowMillis) {
                return Optional.of(new WaitCondition(Gate.OLD_TASK,
                        "keeps its old task serving on " + nodeName(task.getNodeId()) + ", shutdown-delay", end));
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
            return Optional.of(refusal(slot).map(WaitText::describe)
                    .orElse("waits until the old task on " + onNode + " may be stopped"));
        }
        String stopDelayReason = DeferredStops.delayReason(state, other.get());
        return Optional.of("waits for the shutdown of the old task on " + onNode
                + (stopDelayReason.isEmpty() ? "" : ", which " + stopDelayReason));
    }

    private Optional<StopGate.Rule> refusal(Slot slot) {
        return gateByService.computeIfAbsent(slot.id().serviceId(), id -> state.rollout(id)
                .map(rollout -> StopGate.of(state, state.service(id).orElseThrow(), rollout, nowMillis)))
                .flatMap(gate -> gate.refusal(slot.number()));
    }

    private static String describe(StopGate.Rule rule) {
        return "keeps its old task " + switch (rule) {
            case LANE -> "until the rollout continues";
            case HEALTH_CHECK -> "while another new task fails its health check";
            case SHARE_STAGE -> "for its share of the requests";
            case PROBATION -> "while " + PROBATION;
            case DATA -> "until its data is free";
            case PRIMARY -> "until the other slots are done, because it is the primary";
            case ROLE_QUERY -> "until its primary-cmd has run once more";
            case FIRST_BATCH -> "while " + FIRST_BATCH;
            case BUDGET -> "while too many slots are out of service";
        };
    }

    private Optional<WaitCondition> retry(SlotView slot) {
        return slot.progress().filter(progress -> progress.getRetryClockMillis() > nowMillis)
                .map(progress -> new WaitCondition(Gate.RETRY,
                        "failed" + failureSuffix(progress) + "; waiting to retry",
                        progress.getRetryClockMillis()));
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
                ? new WaitCondition(Gate.RETRY, loop + reason + "; waiting to retry", next)
                : new WaitCondition(Gate.RETRY, loop + reason);
    }

    /** Nothing runs, and nothing will. */
    private Optional<WaitCondition> notRestarted(Slot slot) {
        return slot.desiredTasks().isEmpty()
                ? slot.lastDesired().map(taskProblems::describe).filter(reason -> !reason.isEmpty())
                        .map(reason -> new WaitCondition(Gate.GIVEN_UP, "ended: " + reason))
                : Optional.empty();
    }

    /** Gives a wait without a known end the slot's deadline, once that is near or the estimate has run out. */
    private WaitCondition withDeadline(WaitCondition wait, SlotView slot, boolean overdue) {
        long deadline = slot.progress().map(SlotProgress::getDeadlineClockMillis).orElse(0L);
        // The deadline does not run while a prepared task waits for its turn.
        return wait.untilMillis() == 0 && wait.gate() != Gate.OLD_TASK && deadline > 0
                && (overdue || deadline - nowMillis <= DEADLINE_WARNING_MILLIS)
                        ? new WaitCondition(wait.gate(), wait.description(), deadline, " until start-deadline")
                        : wait;
    }

    private String nodeName(String nodeId) {
        return state.node(nodeId).map(Node::getName).orElse(nodeId);
    }
}
