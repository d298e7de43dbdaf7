package dev.mure.manager.state.events;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.FailedHook;
import dev.mure.v1.Task;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Finds the tasks in which a {@code pre_stop} hook has failed. */
public final class HookFailures {

    /** The action of a service's event for such tasks. Docker has no such event. */
    public static final String EVENT_ACTION = "hook-failed";

    private HookFailures() {}

    /** Returns those of the tasks whose failure only the later state has, by service id. */
    static Map<String, List<Task>> between(ClusterState before, ClusterState after, Collection<String> taskIds) {
        return taskIds.stream().flatMap(id -> after.task(id).stream())
                .filter(task -> task.getStatus().getContainer().hasFailedHook()
                        && before.task(task.getId()).filter(old -> of(old).equals(of(task))).isEmpty())
                .collect(Collectors.groupingBy(Task::getServiceId, TreeMap::new, Collectors.toList()));
    }

    static FailedHook of(Task task) {
        return task.getStatus().getContainer().getFailedHook();
    }
}
