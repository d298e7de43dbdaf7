package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.RestartDelay;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.traffic.DelayedStops;
import dev.mure.manager.planning.traffic.HeldStops;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.TimeText;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Optional;

/** Describes the condition that a slot waits for in a rollout. */
final class WaitText {

    private static final long DEADLINE_NEAR_MILLIS = 60_000;
    /** Minimum number of consecutive restarts that is reported as a crash loop. */
    private static final int CRASH_LOOP = 2;

    private final ClusterState state;
    private final long nowMillis;
    private final TaskProblem troubles;
    private final DelayedStops delays;

    WaitText(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.troubles = new TaskProblem(state);
        this.delays = new DelayedStops(state);
    }

    /** Returns the slot's wait condition; empty if the slot is not waiting. */
    Optional<WaitCondition> of(SlotView slot) {
        Optional<WaitCondition> waiting = slot.inWork()
                ? Optional.of(work(slot).and(deadline(slot)))
                : retry(slot).or(() -> crashLoop(slot)).or(() -> givenUp(slot.slot()))
                        .or(() -> shutdownDelay(slot.slot()));
        return waiting.map(what -> what.of(SlotName.of(state, slot.slot().tasks().getLast())));
    }

    private WaitCondition work(SlotView slot) {
        return slot.fresh()
                .map(task -> work(slot, task))
                .or(() -> retry(slot))
                .or(() -> crashLoop(slot))
                .orElseGet(() -> new WaitCondition(Gate.NODE, "waits for its new task"));
    }

    private WaitCondition work(SlotView slot, Task task) {
        String on = " on " + nodeName(task.getNodeId());
        TaskState seen = task.getStatus().getState();
        String why = task.getStatus().getError().isEmpty() ? "" : ": " + task.getStatus().getError();
        if (EffectiveTaskState.unassigned(task)) {
            return new WaitCondition(Gate.NODE, "waits for a node" + why);
        }
        if (TaskStates.before(seen, TaskState.TASK_STATE_READY)) {
            return new WaitCondition(Gate.PREPARATION, "is being prepared" + on + why);
        }
        if (seen == TaskState.TASK_STATE_READY) {
            return crashLoop(slot).or(() -> shutdownDelay(slot.slot())).orElseGet(() -> troubles.waitsForData(task)
                    .or(() -> waitsForOther(slot.slot(), task))
                    .map(other -> new WaitCondition(Gate.OLD_TASK, "is prepared" + on + ", " + other))
                    .orElseGet(() -> new WaitCondition(Gate.START, "is prepared" + on + ", about to start")));
        }
        if (!TaskStates.running(task)) {
            return troubles.isChecked(task)
                    ? new WaitCondition(Gate.HEALTH_CHECK, "waits for its health check" + on)
                    : new WaitCondition(Gate.START, "is starting" + on);
        }
        return slot.goodAt(task) > nowMillis
                ? WaitCondition.until(Gate.MIN_HEALTHY, "runs" + on + ", min-healthy", slot.goodAt(task), nowMillis)
                : new WaitCondition(Gate.MIN_HEALTHY, "runs" + on);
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

    private Optional<String> waitsForOther(Slot slot, Task task) {
        boolean told = task.getDesired().getState() == TaskState.TASK_STATE_RUNNING;
        Optional<Task> other = slot.others(task)
                .stream()
                .filter(found -> !EffectiveTaskState.released(state, found))
                .findFirst();
        boolean startsBeside = told && task.getDesired().getStartAfterStopOf().isEmpty();
        if (other.isEmpty() || startsBeside) {
            return Optional.empty();
        }
        String on = nodeName(other.get().getNodeId());
        if (TaskStates.wanted(other.get())) {
            return Optional.of("waits until the old task on " + on + " may be stopped");
        }
        String late = HeldStops.whyLate(state, other.get());
        return Optional.of("waits for the end of the old task on " + on + (late.isEmpty() ? "" : ", which " + late));
    }

    private Optional<WaitCondition> retry(SlotView slot) {
        return slot.progress().filter(known -> known.getRetryClockMillis() > nowMillis).map(known -> {
            String failed = "failed" + failure(known);
            return new WaitCondition(Gate.RETRY, failed + "; until it is tried again", known.getRetryClockMillis(),
                    failed + "; tried again in " + TimeText.left(known.getRetryClockMillis() - nowMillis));
        });
    }

    private String failure(SlotProgress known) {
        return state.task(known.getFailedTaskId())
                .map(task -> task.getStatus().getError())
                .filter(error -> !error.isEmpty())
                .map(error -> " (" + error + ")")
                .orElse("");
    }

    private Optional<WaitCondition> crashLoop(SlotView slot) {
        return slot.fresh()
                .filter(task -> task.getRestart().getInARow() >= CRASH_LOOP && !TaskStates.running(task))
                .map(this::crashLoop);
    }

    private WaitCondition crashLoop(Task task) {
        String loop = TaskProblem.crashLoop(task.getRestart().getInARow());
        String why = troubles.of(task).isEmpty() ? "" : " (" + troubles.of(task) + ")";
        long next = RestartDelay.endMillis(state, task);
        return next > nowMillis
                ? new WaitCondition(Gate.RETRY, loop + why + "; until it is tried again", next,
                        loop + ", next in " + TimeText.left(next - nowMillis) + why)
                : new WaitCondition(Gate.RETRY, loop + why);
    }

    /** Nothing runs, and nothing will. */
    private Optional<WaitCondition> givenUp(Slot slot) {
        return slot.wanted().isEmpty()
                ? slot.last().map(troubles::of).filter(why -> !why.isEmpty())
                        .map(why -> new WaitCondition(Gate.GIVEN_UP, "ended: " + why))
                : Optional.empty();
    }

    private String deadline(SlotView slot) {
        return slot.progress().map(SlotProgress::getDeadlineClockMillis)
                .filter(at -> at > 0 && at - nowMillis <= DEADLINE_NEAR_MILLIS)
                .map(at -> " (start-deadline: " + TimeText.left(at - nowMillis) + " left)")
                .orElse("");
    }

    private String nodeName(String nodeId) {
        return state.node(nodeId).map(Node::getName).orElse(nodeId);
    }
}
