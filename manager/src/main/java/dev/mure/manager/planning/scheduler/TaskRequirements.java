package dev.mure.manager.planning.scheduler;

import dev.mure.features.NewFields;
import dev.mure.manager.planning.AgentCompatibility;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.Constraints;
import dev.mure.spec.Platforms;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;

/**
 * What a node must have for a task to be placed there.
 *
 * @param newFields what only newer agents do
 * @param onlyNodeId the only node that will do; empty if any
 * @param reached whether other nodes have to pass connections on to it
 * @param networks in which it has to have an address for it
 * @param homeNodeId where the task that it replaces still has addresses; empty if nowhere
 */
public record TaskRequirements(ResourceDemand demand, Constraints constraints, Platforms platforms, NewFields newFields,
        String onlyNodeId, boolean reached, List<RequiredNetwork> networks, String homeNodeId) {

    public boolean allows(Node node) {
        return onlyNodeId.isEmpty() || onlyNodeId.equals(node.getId());
    }

    static TaskRequirements of(ClusterState state, Optional<Service> service, Revision revision, String onlyNodeId,
            String homeNodeId) {
        TaskSpec spec = revision.getTask();
        EndpointSpec endpoint = service.map(Service::getEndpoint).orElseGet(EndpointSpec::getDefaultInstance);
        return new TaskRequirements(ResourceDemand.of(service.map(Service::getId).orElse(""), spec), Constraints.of(spec.getPlacement()),
                Platforms.of(revision), AgentCompatibility.wanted(spec).and(NewFields.in(endpoint)), onlyNodeId,
                endpoint.getPortsCount() > 0, RequiredNetwork.of(state, spec), homeNodeId);
    }

    /** Of a task that has its addresses already. */
    TaskRequirements withoutNetworks() {
        return new TaskRequirements(demand, constraints, platforms, newFields, onlyNodeId, reached, List.of(), "");
    }

    /** What a task that has no node yet needs. */
    public static TaskRequirements of(ClusterState state, Task task) {
        Revision revision =
                state.revision(task.getServiceId(), task.getRevision()).orElseGet(Revision::getDefaultInstance);
        return of(state, state.service(task.getServiceId()), revision, task.getOnlyNodeId(), home(state, task));
    }

    /** See {@link #homeNodeId}. */
    public static String home(ClusterState state, Task task) {
        return state.task(task.getPredecessorId())
                .filter(before -> before.getAddressesCount() > 0 && TaskStates.occupies(before))
                .map(Task::getNodeId)
                .orElse("");
    }
}
