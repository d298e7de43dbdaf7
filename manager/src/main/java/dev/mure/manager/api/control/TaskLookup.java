package dev.mure.manager.api.control;

import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Comparator;
import java.util.Optional;

/** Resolves a task by its slot name, as shown in listings. */
final class TaskLookup {

    private TaskLookup() {}

    /**
     * Returns the running task of a slot such as {@code web.2}, otherwise its newest task. The slot name may be
     * followed by a task id, as in a container name.
     */
    static Optional<Task> bySlot(ClusterState state, String reference) {
        return state.services()
                .stream()
                .filter(service -> reference.startsWith(service.getName() + '.'))
                .map(Service::getId)
                .flatMap(service -> state.tasksOfService(service).stream())
                .filter(task -> reference.equals(SlotName.of(state, task))
                        || reference.equals(SlotName.of(state, task) + '.' + task.getId()))
                .max(Comparator.comparing(TaskStates::isRunning)
                        .thenComparingLong(task -> task.getMeta().getCreatedVersion()));
    }
}
