package dev.mure.manager.state.events;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Finds the running tasks that the managers have asked to stop. */
public final class PlannedStops {

    /** The action of a service's event for such tasks. Docker has no such event. */
    public static final String EVENT_ACTION = "task-stop";

    /** The stops of a large rollout would push all other events out of the history. */
    private static final int MAX_SLOTS_OF_ROLLOUT = 20;

    private PlannedStops() {}

    /** Returns those of the tasks that only the later state asks to stop, grouped by service and cause. */
    static Collection<List<Task>> between(ClusterState before, ClusterState after, Collection<String> taskIds) {
        Map<String, List<Task>> groups = new TreeMap<>();
        for (String id : taskIds) {
            after.task(id).filter(task -> !TaskStates.isDesired(task) && isReported(after, task)
                    && before.task(id).filter(old -> TaskStates.mayRun(old) && TaskStates.hasStarted(old)).isPresent())
                    .ifPresent(
                            task -> groups.computeIfAbsent(task.getServiceId() + ' ' + task.getDesired().getStopCause(),
                                    _ -> new ArrayList<>()).add(task));
        }
        return groups.values();
    }

    private static boolean isReported(ClusterState after, Task task) {
        return switch (task.getDesired().getStopCause()) {
            // A removal has an event of its own.
            case STOP_CAUSE_REMOVAL, STOP_CAUSE_UNSPECIFIED, UNRECOGNIZED -> false;
            case STOP_CAUSE_UPDATE, STOP_CAUSE_ROLLBACK -> after.rollout(task.getServiceId()).stream()
                    .flatMap(rollout -> rollout.getSlotsList().stream())
                    .filter(slot -> slot.getSettledClockMillis() > 0)
                    .skip(MAX_SLOTS_OF_ROLLOUT - 1).findAny().isEmpty();
            default -> true;
        };
    }
}
