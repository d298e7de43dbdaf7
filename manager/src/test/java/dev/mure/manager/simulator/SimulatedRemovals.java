package dev.mure.manager.simulator;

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
 * Simulates users who remove a service and immediately create another on its data. Checks that a task never runs
 * concurrently with a task of a removed service on the same data. A task that was started while that service still
 * existed is exempt, because the user requested both.
 */
final class SimulatedRemovals {

    private final Random random;
    private final Set<String> removed = new HashSet<>();
    /** For each task, the services that were already removed when it first had a node and desired state RUNNING. */
    private final Map<String, Set<String>> removedBefore = new HashMap<>();

    /** Uses its own random source, so that other histories do not depend on it. */
    SimulatedRemovals(long seed) {
        random = new Random(seed * 41);
    }

    /** True if the user should now replace the service that has this spec with a new one. */
    boolean shouldReplace(TaskSpec spec) {
        return spec.getContainer().getMountsCount() > 0 && random.nextInt(10) == 0;
    }

    void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        after.services().stream().filter(Service::getRemoved).map(Service::getId).forEach(removed::add);
        Invariants.changedTasks(transaction).stream()
                .flatMap(id -> after.task(id).stream())
                .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                        && !task.getNodeId().isEmpty())
                .map(Task::getId)
                .forEach(id -> removedBefore.computeIfAbsent(id, _ -> Set.copyOf(removed)));
    }

    /** Must be called when a process starts on the agent's node. */
    void check(SimulatedAgent agent) {
        List<SimulatedContainer> alive = agent.containers().stream().filter(SimulatedContainer::isAlive).toList();
        for (SimulatedContainer container : alive) {
            Set<String> removedServices = removedBefore.getOrDefault(container.task.getId(), Set.of());
            if (removedServices.isEmpty() || container.spec.getContainer().getMountsCount() == 0) {
                continue;
            }
            List<String> writers = alive.stream()
                    .filter(old -> old != container && removedServices.contains(old.task.getServiceId())
                            && !old.task.getServiceId().equals(container.task.getServiceId())
                            && shareData(old.spec, container.spec))
                    .map(old -> old.task.getId()).toList();
            Invariant.REMOVED_WRITER_STOPS_FIRST.check(writers.isEmpty(), "a removed service still uses the data",
                    container.task, writers);
        }
    }

    static boolean shareData(TaskSpec first, TaskSpec second) {
        return first.getContainer().getMountsList().stream().anyMatch(mount -> second.getContainer().getMountsList()
                .stream()
                .anyMatch(otherMount -> contains(mount, otherMount) || contains(otherMount, mount)));
    }

    private static boolean contains(Mount outer, Mount inner) {
        return outer.getType() == inner.getType() && (inner.getSource() + '/').startsWith(outer.getSource() + '/');
    }
}
