package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.List;

/** Checks that, without faults, a good release that fits where the old one runs completes, and becomes stable. */
final class GoodReleaseOracle {
    private GoodReleaseOracle() {}

    /** True if the service runs, and each of its nodes could take a task that differs only in the image. */
    static boolean fitsInPlace(ClusterState state, Service service) {
        if (service.getRemoved() || service.hasJob() || ObservedRollouts.isAnyStackChanging(state)) {
            return false;
        }
        TaskSpec spec = state.currentRevision(service).orElseThrow().getTask();
        List<Task> desired = state.tasksOfService(service.getId()).stream().filter(TaskStates::isDesired).toList();
        List<Task> placed = desired.stream()
                .filter(task -> !ObservedTasks.isReleased(state, task) && ObservedTasks.hasUsableNode(state, task))
                .toList();
        return placed.stream().anyMatch(task -> ObservedTasks.isAvailable(state, task))
                && placed.stream().allMatch(task -> canBeReplacedInPlace(state, task, spec))
                // A pending or restarted task may still get a node on which the release does not fit.
                && desired.stream()
                        .allMatch(task -> requirements(ObservedTasks.spec(state, task)).equals(requirements(spec)))
                && desired.stream().noneMatch(task -> ObservedVolumes.awaitsMove(state, task));
    }

    private static boolean canBeReplacedInPlace(ClusterState state, Task task, TaskSpec spec) {
        Node node = state.node(task.getNodeId()).orElseThrow();
        return node.getSession().getLostClockMillis() == 0 && ObservedTasks.acceptsTasks(state, node.getId())
                && CapacityInvariant.meetsConstraints(spec, node)
                && SimulatedNetworks.hasFreeAddresses(state, node, spec)
                && ObservedVolumes.allows(state, task, node.getId()) && !isAwaitedByTwin(state, task);
    }

    /** Another service that waits for the task's data may get it first. */
    private static boolean isAwaitedByTwin(ClusterState state, Task task) {
        return state.tasksOnNode(task.getNodeId()).stream()
                .filter(other -> other.getDesired().getState() == TaskState.TASK_STATE_READY
                        && !other.getServiceId().equals(task.getServiceId()))
                .anyMatch(other -> SimulatedRemovals.shareData(ObservedTasks.spec(state, task),
                        ObservedTasks.spec(state, other)));
    }

    private static List<Object> requirements(TaskSpec spec) {
        return List.of(spec.getResources(), spec.getPortsList(), spec.getPlacement(), spec.getNetworksList(),
                spec.getContainer().getMountsList());
    }

    static void check(ClusterState state, Service service, String image) {
        Revision revision = state.currentRevision(service).orElseThrow();
        Rollout rollout = state.rollout(service.getId()).orElseGet(Rollout::getDefaultInstance);
        List<Task> tasks = state.tasksOfService(service.getId()).stream().filter(TaskStates::isDesired).toList();
        boolean completed = revision.getTask().getContainer().getImage().equals(image)
                && rollout.getToRevision() == revision.getNumber()
                && rollout.getState() == RolloutState.ROLLOUT_STATE_COMPLETED;
        if (!completed && rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PROGRESS
                && DisruptionBudgetInvariant.isUsedUp(state, service)) {
            return;
        }
        Invariant.GOOD_RELEASE_COMPLETES.check(completed, "a good release does not complete", rollout, tasks);
        Invariant.GOOD_RELEASE_STABLE.check(revision.getStable(), "a good release does not become stable", rollout,
                tasks);
    }
}
