package dev.mure.manager.planning.service;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Arrival;
import dev.mure.v1.Service;
import dev.mure.v1.Task;

/** Predicates on the phase of a service that is being imported from a Docker Swarm. */
public final class ImportPhases {

    private ImportPhases() {}

    /** True while the swarm's tasks may still write to the service's volumes and hold its ports. */
    public static boolean awaitsCutover(Service service) {
        return service.hasArrival() && service.getArrival().getPhase() == Arrival.Phase.HELD;
    }

    /** True if the task's service awaits its cutover. */
    public static boolean awaitsCutover(ClusterState state, Task task) {
        return state.service(task.getServiceId()).filter(ImportPhases::awaitsCutover).isPresent();
    }

    /** True if the service may run but has not been verified to work yet. */
    public static boolean isStarted(Service service) {
        return service.getArrival().getPhase() == Arrival.Phase.STARTED;
    }

    public static boolean isInProgress(Service service) {
        return awaitsCutover(service) || isStarted(service);
    }

    /**
     * Returns the id of the node that a task is pinned to, permanently or until its service's import completes; empty
     * if there is none.
     */
    public static String pinnedNodeId(ClusterState state, Task task) {
        return state.service(task.getServiceId())
                .filter(service -> isInProgress(service) && service.hasReplicated()
                        && task.getSlot() <= service.getArrival().getNodeIdsCount())
                .map(service -> service.getArrival().getNodeIds(task.getSlot() - 1))
                .orElse(task.getOnlyNodeId());
    }
}
