package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Service;
import dev.mure.v1.TargetPort;
import dev.mure.v1.Task;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Determines the target ports of a service's tasks. A task that is up to date has the current targets, and an outdated
 * one keeps those of its revision.
 */
public final class TaskTargets {

    private final ClusterState state;
    private final Service service;
    private final CurrentSpec current;
    private final SortedMap<Long, List<TargetPort>> differingByRevision = new TreeMap<>();

    public TaskTargets(ClusterState state, Service service) {
        this.state = state;
        this.service = service;
        this.current = new CurrentSpec(state, service);
    }

    /** Returns the task's targets that are not the current ones. */
    List<TargetPort> differing(Task task) {
        if (task.getRevision() == service.getRevision()) {
            return List.of();
        }
        List<TargetPort> differing = differingByRevision.computeIfAbsent(task.getRevision(),
                _ -> recorded(task).differingFrom(TargetPorts.of(service.getEndpoint())).stream()
                        .map(entry -> entry.toBuilder().clearServed().build()).toList());
        return differing.isEmpty() || current.isUpToDate(task) ? List.of() : differing;
    }

    /** Returns the service's endpoint with the task's targets. */
    EndpointSpec endpointOf(Task task) {
        return differing(task).isEmpty() ? service.getEndpoint() : recorded(task).applyTo(service.getEndpoint());
    }

    /** Returns the ports at which the task's agent accepts connections for it. */
    public List<IngressPort> reachablePorts(Task task) {
        return DomainPorts.withTargets(endpointOf(task));
    }

    private TargetPorts recorded(Task task) {
        return state.revision(service.getId(), task.getRevision()).map(TargetPorts::of)
                .orElseGet(() -> TargetPorts.of(service.getEndpoint()));
    }
}
