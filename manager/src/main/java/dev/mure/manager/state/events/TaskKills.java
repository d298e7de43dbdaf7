package dev.mure.manager.state.events;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Finds the tasks that were shut down with a kill at the end of their stop grace period. */
public final class TaskKills {

    /** The action of a service's event for killed tasks. Docker has no such event. */
    public static final String EVENT_ACTION = "task-killed";

    private TaskKills() {}

    /** False for an unhealthy task, which may be killed in a loop and is reported as a failure. */
    public static boolean wasKilled(Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_SHUTDOWN
                && task.getStatus().getContainer().hasKilledAfter();
    }

    /** Returns those of the tasks whose kill only the later state has, by service id. */
    static Map<String, List<Task>> between(ClusterState before, ClusterState after, Collection<String> taskIds) {
        Map<String, List<Task>> kills = new TreeMap<>();
        for (String id : taskIds) {
            Optional<Task> killed = after.task(id).filter(TaskKills::wasKilled);
            if (killed.isPresent() && before.task(id).filter(TaskKills::wasKilled).isEmpty()) {
                kills.computeIfAbsent(killed.get().getServiceId(), _ -> new ArrayList<>()).add(killed.get());
            }
        }
        return kills;
    }
}
