package dev.mure.manager.api.control;

import dev.mure.manager.planning.explain.SlotName;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Comparator;
import java.util.Optional;

/** Finds the task that a user means by the name of its slot, as lists show it. */
final class TaskLookup {

    private TaskLookup() {}

    /** The one of {@code web.2} that runs, else the newest; the task's id may stand behind it, as in a container's name. */
    static Optional<Task> bySlot(ClusterState state, String reference) {
        return state.services()
                .stream()
                .filter(service -> reference.startsWith(service.getName() + '.'))
                .map(Service::getId)
                .flatMap(service -> state.tasksOfService(service).stream())
                .filter(task -> reference.equals(SlotName.of(state, task))
                        || reference.equals(SlotName.of(state, task) + '.' + task.getId()))
                .max(Comparator.comparing(TaskStates::running)
                        .thenComparingLong(task -> task.getMeta().getCreatedVersion()));
    }
}
