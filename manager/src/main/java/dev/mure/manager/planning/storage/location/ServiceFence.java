package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Prevents tasks from starting on data that a task of a removed service still uses. Slots serialize the tasks of one
 * service, but nothing else serializes a removed service and the service that is created in its place.
 *
 * <p>Also keeps {@link Twins} off each other's exclusive data, other tasks off the data of a one-off task that does not
 * share it, and the reverse ({@link RunData}).
 *
 * <p>A task on a node that is down counts as running, because it may be until the node returns and reports otherwise.
 *
 * <p>Caches lookups for one state. Tasks without volumes or bind mounts cost one revision lookup.
 */
public final class ServiceFence {

    /** A task of another service that has not terminated, and the data that it uses. */
    public record Blocker(Task task, DataClaim data) implements DataConflict {

        /** Returns, for example, {@code db.1 of a removed service is still stopping on volume pg}. */
        @Override
        public String describe(ClusterState state) {
            Service service = state.service(task.getServiceId()).orElseGet(Service::getDefaultInstance);
            if (service.hasOneOff()) {
                return service.getName() + ", started by 'mure run', uses " + data.describe();
            }
            return service.getName() + '.' + task.getSlot()
                    + (service.getRemoved() ? " of a removed service is still stopping on " : " uses ")
                    + data.describe();
        }
    }

    private final ClusterState state;
    private final Twins twins;
    private final Map<String, List<Blocker>> blockersByNode = new HashMap<>();
    private Optional<List<Service>> fencingCache = Optional.empty();

    public ServiceFence(ClusterState state) {
        this.state = state;
        this.twins = new Twins(state);
    }

    /** True if the first task of a new slot must go through the start gate instead of starting immediately. */
    public boolean mayBlock(Service service) {
        return state.currentRevision(service).filter(revision -> mayBlock(service, revision)).isPresent();
    }

    /** True if the task may have a blocker on some node. */
    public boolean mayBlock(Task task) {
        return state.revision(task.getServiceId(), task.getRevision()).filter(revision -> mayBlock(
                state.service(task.getServiceId()).orElseGet(Service::getDefaultInstance), revision)).isPresent();
    }

    private boolean mayBlock(Service service, Revision revision) {
        return PersistentData.isUsedBy(revision.getTask())
                && (!fencingServices().isEmpty() || twins.mayBlock(service, revision));
    }

    /** Returns the blocker that a gated task waits for on its node. */
    public Optional<Blocker> blockerOf(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_READY && TaskStates.occupiesNode(task)
                && PersistentData.isUsedBy(state, task)
                        ? find(task).or(() -> twins.blockerOn(task.getNodeId(), task))
                        : Optional.empty();
    }

    /**
     * Returns the claims that restrict the placement of an unassigned task. Only a task with desired state RUNNING has
     * any, because it starts wherever it is placed, whereas a gated task can wait there.
     */
    public List<DataClaim> placementClaims(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_RUNNING && mayBlock(task)
                ? claims(task)
                : List.of();
    }

    /** Returns the blocker that the task would have if it were placed on the node. */
    public Optional<Blocker> blockerOn(String nodeId, Task task) {
        Optional<Blocker> blocker =
                blockersOn(nodeId).isEmpty() ? Optional.empty() : find(task.toBuilder().setNodeId(nodeId).build());
        return blocker.or(() -> twins.blockerOn(nodeId, task));
    }

    private Optional<Blocker> find(Task task) {
        Optional<Service> run = state.service(task.getServiceId()).filter(Service::hasOneOff);
        if (run.isPresent()) {
            return RunData.isExclusive(run.get()) ? RunData.otherUser(state, task) : Optional.empty();
        }
        List<Blocker> blockers = blockersOn(task.getNodeId());
        if (blockers.isEmpty()) {
            return Optional.empty();
        }
        List<DataClaim> claims = claims(task);
        return blockers.stream().filter(blocker -> claims.stream().anyMatch(blocker.data()::overlaps)).findFirst();
    }

    private List<Blocker> blockersOn(String nodeId) {
        return blockersByNode.computeIfAbsent(nodeId, this::findBlockersOn);
    }

    private List<Blocker> findBlockersOn(String nodeId) {
        List<Blocker> blockers = new ArrayList<>();
        for (Service service : fencingServices()) {
            for (Task task : state.tasksOfService(service.getId())) {
                if (TaskStates.occupiesNode(task)) {
                    fencedData(service, task, nodeId).forEach(claim -> blockers.add(new Blocker(task, claim)));
                }
            }
        }
        return blockers;
    }

    private List<DataClaim> fencedData(Service service, Task task, String nodeId) {
        boolean sameNode = task.getNodeId().equals(nodeId);
        if (service.hasOneOff()) {
            return sameNode ? RunData.writtenBy(state, task) : RunData.writtenOverNetworkBy(state, task);
        }
        return sameNode ? claims(task) : List.of();
    }

    private List<DataClaim> claims(Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> DataClaim.of(revision.getTask(), text -> ExpandedSpec.expand(state, task, text)))
                .orElse(List.of());
    }

    /** Returns the removed services and the exclusive one-off jobs that have data. */
    private List<Service> fencingServices() {
        fencingCache = fencingCache.or(() -> Optional.of(state.services().stream()
                .filter(service -> service.hasOneOff() ? RunData.isExclusive(service) : service.getRemoved())
                .filter(service -> state.revisionsOf(service.getId()).stream()
                        .anyMatch(revision -> PersistentData.isUsedBy(revision.getTask())))
                .toList()));
        return fencingCache.orElseThrow();
    }
}
