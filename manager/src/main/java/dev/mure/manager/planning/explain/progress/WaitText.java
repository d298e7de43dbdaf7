package dev.mure.manager.planning.explain.progress;

import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.services.HealthCheckCauses;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.planning.rollout.LaneWait;
import dev.mure.manager.planning.rollout.SurgeGate;
import dev.mure.manager.planning.rollout.SwapGate;
import dev.mure.manager.planning.rollout.SwapWait;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.start.StartGate.Decision;
import dev.mure.manager.planning.stop.StopWaits;
import dev.mure.manager.planning.storage.location.DataConflict;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.DelayedStops;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.HealthChecks;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.RolloutWait.Rule;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Describes the condition that a slot waits for in a rollout. */
final class WaitText {

    private static final String FIRST_BATCH = "monitoring the first batch";
    private static final String PROBATION = "monitoring after a failure";
    private static final String AT_MOST = " at most";

    private static final long DEADLINE_WARNING_MILLIS = 60_000;
    /** Minimum number of consecutive restarts that is reported as a crash loop. */
    private static final int CRASH_LOOP_RESTARTS = 2;

    private final ClusterState state;
    private final long nowMillis;
    private final TaskProblem taskProblems;
    private final DelayedStops delays;
    private final StartGate startGate;
    private final Map<String, Map<Integer, SwapWait>> swapWaitsByService = new HashMap<>();

    WaitText(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.taskProblems = new TaskProblem(state);
        this.delays = new DelayedStops(state);
        this.startGate = new StartGate(state);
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
                        .or(() -> stopping(slot)).or(() -> keptOldTask(slot));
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

    /** Returns the countdown to the next slot; empty for a wait without one, which the other lines explain. */
    static Optional<WaitCondition> nextSlot(LaneWait wait) {
        if (wait.rule() == LaneWait.Rule.NO_PRIMARY) {
            return Optional.of(new WaitCondition(Gate.OLD_TASK, "primary-cmd succeeds in no task yet"));
        }
        Optional<String> words = switch (wait.rule()) {
            case DELAY -> Optional.of("delay");
            case FIRST_BATCH -> Optional.of(FIRST_BATCH);
            case PROBATION -> Optional.of(PROBATION).filter(_ -> wait.untilMillis() > 0);
            case MONITOR -> Optional.of("monitor");
            case OTHER_SLOTS, NO_PRIMARY, HEALTH_CHECK, STAGE -> Optional.empty();
        };
        return words.map(text -> new WaitCondition(Gate.DELAY, text, wait.untilMillis(), " until the next slot"));
    }

    private WaitCondition inProgress(SlotView slot) {
        if (slot.progress().filter(SlotProgress::getExcluded).isPresent()) {
            String prefix = "is on an excluded node, and ";
            return swapWait(slot.slot().tasks().getLast()).map(wait -> held(Gate.OLD_TASK, prefix, wait))
                    .orElseGet(() -> new WaitCondition(Gate.OLD_TASK, prefix + "about to stop"));
        }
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
            case PREPARED -> crashLoop(slot).orElseGet(() -> prepared(task, "is prepared" + onNode + ", "));
            case STARTING -> starting(task, onNode);
            case FAILING_CHECK -> failingCheck(slot).orElseThrow();
            case FROZEN -> held(Gate.HEALTH_CHECK, "runs" + onNode + ", and ", SwapGate.Rule.HEALTH_CHECK);
            case MIN_HEALTHY -> running(slot, onNode, "min-healthy");
            case FIRST_BATCH -> running(slot, onNode, FIRST_BATCH);
            case PROBATION -> running(slot, onNode, PROBATION);
            case HEALTHY -> new WaitCondition(Gate.MIN_HEALTHY, "runs" + onNode);
            case QUEUED, DELAY, PROVING, SETTLED -> throw new IllegalStateException("the slot is not in progress");
        };
    }

    private WaitCondition prepared(Task task, String prefix) {
        if (task.getDesired().getState() == TaskState.TASK_STATE_RUNNING) {
            return startsAfter(prefix, state.task(task.getDesired().getStartAfterStopOf()));
        }
        return switch (startGate.decide(task, nowMillis)) {
            case Decision.Start start -> startsAfter(prefix, start.permit().afterStopOf());
            case Decision.OldTaskStops(Task old) -> startsAfter(prefix, Optional.of(old));
            case Decision.OldTaskStays(Task old) -> swapWait(task).map(wait -> held(Gate.OLD_TASK, prefix, wait))
                    .orElseGet(() -> new WaitCondition(Gate.OLD_TASK,
                            prefix + "waits until the old task on " + nodeName(old.getNodeId()) + " may be stopped"));
            case Decision.Data(DataConflict conflict) ->
                    new WaitCondition(Gate.OLD_TASK, prefix + conflict.describeWait(state), 0, "", Rule.RULE_DATA);
            case Decision.Cutover _ -> new WaitCondition(Gate.OLD_TASK, prefix + TaskProblem.AWAITS_CUTOVER);
            case Decision.Delay(long endMillis) -> new WaitCondition(Gate.RETRY, prefix + "restart-delay", endMillis);
            case Decision.Unprepared _ -> throw new IllegalStateException("the task is prepared");
        };
    }

    /** Returns the wait of a slot whose new task has taken over. A share stage has a line of its own. */
    private Optional<WaitCondition> keptOldTask(SlotView slot) {
        return slot.newTask().filter(_ -> slot.retainsOldTask())
                .flatMap(task -> swapWait(task).filter(wait -> wait != SwapGate.Rule.SHARE_STAGE)
                        .map(wait -> held(Gate.OLD_TASK, "runs on " + nodeName(task.getNodeId()) + ", and ", wait)));
    }

    private WaitCondition startsAfter(String prefix, Optional<Task> old) {
        if (old.isEmpty() || EffectiveTaskState.isReleased(state, old.get())) {
            return new WaitCondition(Gate.START, prefix + "about to start");
        }
        String stopDelayReason = DeferredStops.delayReason(state, old.get());
        return new WaitCondition(Gate.OLD_TASK, prefix + "waits for the shutdown of the old task on "
                + nodeName(old.get().getNodeId()) + (stopDelayReason.isEmpty() ? "" : ", which " + stopDelayReason));
    }

    private Optional<SwapWait> swapWait(Task task) {
        return Optional.ofNullable(swapWaitsByService.computeIfAbsent(task.getServiceId(), id -> state.rollout(id)
                .map(rollout -> SwapWait.bySlot(state, state.service(id).orElseThrow(), rollout, nowMillis))
                .orElse(Map.of())).get(task.getSlot()));
    }

    private static WaitCondition held(Gate gate, String prefix, SwapWait wait) {
        record Text(Rule rule, String words) {}
        String keeps = "keeps its old task ";
        Text text = switch (wait) {
            case SwapGate.Rule.LANE, SurgeGate.Rule.PAUSE ->
                    new Text(Rule.RULE_PAUSE, keeps + "until the rollout continues");
            case SwapGate.Rule.PREPARATION -> new Text(Rule.RULE_UNSPECIFIED, keeps + "until the new one is prepared");
            case SwapGate.Rule.EXTRA_TASK, SurgeGate.Rule.EXTRA_TASK ->
                    new Text(Rule.RULE_EXTRA_TASK, "starts when an earlier task of its slot has stopped");
            case SwapGate.Rule.HEALTH_CHECK ->
                    new Text(Rule.RULE_HEALTH_CHECK, keeps + "while another new task fails its health check");
            case SwapGate.Rule.HOLD ->
                    new Text(Rule.RULE_PAUSE, keeps + "because a stop hook has failed, or no task leads");
            case SwapGate.Rule.SHARE_STAGE -> new Text(Rule.RULE_UNSPECIFIED, keeps + "for its share of the requests");
            case SwapGate.Rule.PROBATION -> new Text(Rule.RULE_PROBATION, keeps + "while " + PROBATION);
            case SwapGate.Rule.DATA -> new Text(Rule.RULE_DATA, keeps + "until its data is free");
            case SwapGate.Rule.PRIMARY ->
                    new Text(Rule.RULE_PRIMARY, keeps + "until the other slots are done, because it is the primary");
            case SwapGate.Rule.FIRST_BATCH -> new Text(Rule.RULE_FIRST_BATCH, keeps + "while " + FIRST_BATCH);
            case SwapGate.Rule.BUDGET -> new Text(Rule.RULE_BUDGET, keeps + "while too many slots are out of service");
            case SwapGate.Rule.ROLE_QUERY ->
                    new Text(Rule.RULE_ROLE_QUERY, keeps + "until its primary-cmd has run once more");
            case SurgeGate.Rule.LIMIT -> new Text(Rule.RULE_SURGE_LIMIT, "starts when fewer slots run two tasks");
        };
        return new WaitCondition(gate, prefix + text.words(), 0, "", text.rule());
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
        OptionalLong next = startGate.delayedUntil(task, nowMillis);
        return next.isPresent()
                ? new WaitCondition(Gate.RETRY, loop + reason + "; waiting to retry", next.getAsLong())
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
                        ? new WaitCondition(wait.gate(), wait.description(), deadline, " until start-deadline",
                                wait.rule())
                        : wait;
    }

    private String nodeName(String nodeId) {
        return state.node(nodeId).map(Node::getName).orElse(nodeId);
    }
}
