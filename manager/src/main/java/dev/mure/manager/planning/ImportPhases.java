package dev.mure.manager.planning;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Arrival;
import dev.mure.v1.Service;
import dev.mure.v1.Task;

/** What holds for a service while it takes over from one of a Docker Swarm. */
public final class ImportPhases {

    private ImportPhases() {}

    /** The swarm's tasks may still write to its volumes and have its ports. */
    public static boolean isHeld(Service service) {
        return service.hasArrival() && service.getArrival().getPhase() == Arrival.Phase.HELD;
    }

    /** The same of a task's service. */
    public static boolean isHeld(ClusterState state, Task task) {
        return state.service(task.getServiceId()).filter(ImportPhases::isHeld).isPresent();
    }

    /** It may run, and has not been seen to work yet. */
    public static boolean isStarted(Service service) {
        return service.getArrival().getPhase() == Arrival.Phase.STARTED;
    }

    public static boolean isUnderWay(Service service) {
        return isHeld(service) || isStarted(service);
    }

    /** The node that a task is bound to, for good or until its service has arrived; empty if there is none. */
    public static String onlyNodeOf(ClusterState state, Task task) {
        return state.service(task.getServiceId())
                .filter(service -> isUnderWay(service) && service.hasReplicated()
                        && task.getSlot() <= service.getArrival().getNodeIdsCount())
                .map(service -> service.getArrival().getNodeIds(task.getSlot() - 1))
                .orElse(task.getOnlyNodeId());
    }
}
