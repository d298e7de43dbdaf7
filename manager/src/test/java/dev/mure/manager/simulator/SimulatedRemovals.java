package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/**
 * Has users remove a service and create another on its data at once, and checks I24: a task never runs beside a task of a removed service
 * on the same data. Only a task that was told to run while that service still existed may: the user asked for both.
 */
final class SimulatedRemovals {

    private final Random random;
    private final Set<String> removed = new HashSet<>();
    /** By task, the services that had been removed when it was first told to run on a node. */
    private final Map<String, Set<String>> removedBefore = new HashMap<>();

    /** Draws from a source of its own, so that the other histories do not depend on it. */
    SimulatedRemovals(long seed) {
        random = new Random(seed * 41);
    }

    /** Whether the user now replaces the service with that spec by a new one. */
    boolean replaces(TaskSpec spec) {
        return spec.getContainer().getMountsCount() > 0 && random.nextInt(10) == 0;
    }

    void applied(ClusterState before, ClusterState after, Transaction transaction) {
        after.services().stream().filter(Service::getRemoved).map(Service::getId).forEach(removed::add);
        Invariants.changedTasks(transaction).stream()
                .flatMap(id -> after.task(id).stream())
                .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                        && !task.getNodeId().isEmpty())
                .map(Task::getId)
                .forEach(id -> removedBefore.computeIfAbsent(id, _ -> Set.copyOf(removed)));
    }

    /** To be called when a process starts on the agent's node. */
    void check(SimulatedAgent agent) {
        List<SimulatedContainer> alive = agent.containers().stream().filter(SimulatedContainer::alive).toList();
        for (SimulatedContainer container : alive) {
            Set<String> gone = removedBefore.getOrDefault(container.task.getId(), Set.of());
            assertThat(alive.stream()
                    .filter(old -> old != container && gone.contains(old.task.getServiceId())
                            && !old.task.getServiceId().equals(container.task.getServiceId())
                            && shareData(old.spec, container.spec))
                    .map(old -> old.task.getId()))
                    .as("tasks of removed services on the data of " + container.task.getId())
                    .isEmpty();
        }
    }

    private static boolean shareData(TaskSpec one, TaskSpec other) {
        return one.getContainer().getMountsList().stream().anyMatch(mount -> other.getContainer().getMountsList()
                .stream()
                .anyMatch(second -> contains(mount, second) || contains(second, mount)));
    }

    private static boolean contains(Mount outer, Mount inner) {
        return outer.getType() == inner.getType() && (inner.getSource() + '/').startsWith(outer.getSource() + '/');
    }
}
