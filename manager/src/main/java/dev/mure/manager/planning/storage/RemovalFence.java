package dev.mure.manager.planning.storage;

import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Prevents tasks from starting on data that a task of a removed service still uses. Slots serialize the tasks of one
 * service, but nothing else serializes a removed service and the service that is created in its place.
 *
 * <p>A task on a node that is down counts as running, because it may be until the node returns and reports otherwise.
 *
 * <p>Caches lookups for one state. Tasks without volumes or bind mounts cost one revision lookup.
 */
public final class RemovalFence {

    /** A task of a removed service that has not terminated, and the data that it uses. */
    public record Blocker(Task task, DataClaim data) {}

    private final ClusterState state;
    private final Map<String, List<Blocker>> blockersByNode = new HashMap<>();
    private Optional<Boolean> removedDataCache = Optional.empty();

    public RemovalFence(ClusterState state) {
        this.state = state;
    }

    /**
     * True if a prepared task must not be started yet. A task without a node is held until it has one, if any node may
     * have a blocker.
     */
    public boolean holdsBack(Task task) {
        return EffectiveTaskState.isUnassigned(task) ? mayBlock(task) : blockerOf(task).isPresent();
    }

    /** True if the first task of a new slot must go through the start gate instead of starting immediately. */
    public boolean mayBlock(Service service) {
        return state.currentRevision(service)
                .filter(revision -> LocalVolumes.hasPersistentData(revision.getTask()))
                .isPresent() && anyRemovedServiceHasData();
    }

    private boolean mayBlock(Task task) {
        return LocalVolumes.hasPersistentData(state, task) && anyRemovedServiceHasData();
    }

    /** Returns the blocker that a held-back task waits for on its node. */
    public Optional<Blocker> blockerOf(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_READY && TaskStates.occupiesNode(task)
                && LocalVolumes.hasPersistentData(state, task)
                        ? find(task)
                        : Optional.empty();
    }

    /**
     * Returns the claims that restrict the placement of an unassigned task. Only a task with desired state RUNNING has
     * any, because it starts wherever it is placed, whereas a held-back task can wait there.
     */
    public List<DataClaim> placementClaims(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_RUNNING && mayBlock(task)
                ? claims(task)
                : List.of();
    }

    /** Returns the blocker that the task would have if it were placed on the node. */
    public Optional<Blocker> blockerOn(String nodeId, Task task) {
        return blockersOn(nodeId).isEmpty() ? Optional.empty() : find(task.toBuilder().setNodeId(nodeId).build());
    }

    /** Returns, for example, {@code db.1 of a removed service is still stopping on volume pg}. */
    public String describe(Blocker blocker) {
        return state.service(blocker.task().getServiceId()).map(Service::getName).orElse("") + '.'
                + blocker.task().getSlot() + " of a removed service is still stopping on " + blocker.data().describe();
    }

    private Optional<Blocker> find(Task task) {
        List<Blocker> blockers = blockersOn(task.getNodeId());
        if (blockers.isEmpty()) {
            return Optional.empty();
        }
        List<DataClaim> claims = claims(task);
        return blockers.stream().filter(blocker -> claims.stream().anyMatch(blocker.data()::overlaps)).findFirst();
    }

    private List<Blocker> blockersOn(String nodeId) {
        return blockersByNode.computeIfAbsent(nodeId, _ -> state.tasksOnNode(nodeId).stream()
                .filter(task -> TaskStates.occupiesNode(task)
                        && state.service(task.getServiceId()).filter(Service::getRemoved).isPresent())
                .flatMap(task -> claims(task).stream().map(claim -> new Blocker(task, claim)))
                .toList());
    }

    private List<DataClaim> claims(Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> DataClaim.of(revision.getTask(), text -> ExpandedSpec.expand(state, task, text)))
                .orElse(List.of());
    }

    private boolean anyRemovedServiceHasData() {
        removedDataCache = removedDataCache.or(() -> Optional.of(state.services().stream()
                .filter(Service::getRemoved)
                .flatMap(service -> state.revisionsOf(service.getId()).stream())
                .anyMatch(revision -> LocalVolumes.hasPersistentData(revision.getTask()))));
        return removedDataCache.orElseThrow();
    }
}
