package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.node.AgentCompatibility;
import dev.mure.manager.planning.node.NodeSelector;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;

/**
 * The requirements that a node must meet for a task to be placed on it.
 *
 * @param agent the feature level and the options that the node's agent must support
 * @param onlyNodeId the node that the task is pinned to; empty if there is none
 * @param needsIngress true if other nodes must be able to forward connections to the task
 * @param networks the networks in which the node must have an address for the task
 * @param predecessorNodeId the node on which the replaced task still holds addresses; empty if there is none
 * @param homeNodeId the node on which the task need not yield to those that {@linkplain CapacityHolds await} capacity:
 *     its only node, or its predecessor's; may be empty
 */
public record TaskRequirements(ResourceDemand demand, NodeSelector selector, AgentCompatibility.Required agent,
        String onlyNodeId,
        boolean needsIngress, List<RequiredNetwork> networks, String predecessorNodeId, String homeNodeId) {

    public boolean allows(Node node) {
        return onlyNodeId.isEmpty() || onlyNodeId.equals(node.getId());
    }

    static TaskRequirements of(ClusterState state, Optional<Service> service, Revision revision, String onlyNodeId,
            String predecessorNodeId) {
        TaskSpec spec = revision.getTask();
        EndpointSpec endpoint = service.map(Service::getEndpoint).orElseGet(EndpointSpec::getDefaultInstance);
        return new TaskRequirements(ResourceDemand.of(service.map(Service::getId).orElse(""), spec),
                NodeSelector.of(revision),
                AgentCompatibility.requiredBy(spec, endpoint),
                onlyNodeId,
                TaskStates.hasIngress(endpoint), RequiredNetwork.of(state, spec), predecessorNodeId, "");
    }

    /** Returns the requirements for a task that already has its addresses. */
    TaskRequirements withoutNetworks() {
        return new TaskRequirements(demand, selector, agent, onlyNodeId, needsIngress,
                List.of(), "", homeNodeId);
    }

    TaskRequirements withHomeNode(String nodeId) {
        return new TaskRequirements(demand, selector, agent, onlyNodeId, needsIngress,
                networks, predecessorNodeId, nodeId);
    }

    /** Returns the requirements of a task that has no node yet. */
    public static TaskRequirements of(ClusterState state, Task task) {
        Revision revision =
                state.revision(task.getServiceId(), task.getRevision()).orElseGet(Revision::getDefaultInstance);
        return of(state, state.service(task.getServiceId()), revision, task.getOnlyNodeId(),
                predecessorNodeOf(state, task));
    }

    /** Returns the task's value for {@link #predecessorNodeId}. */
    public static String predecessorNodeOf(ClusterState state, Task task) {
        return state.task(task.getPredecessorId())
                .filter(predecessor -> predecessor.getAddressesCount() > 0 && TaskStates.occupiesNode(predecessor))
                .map(Task::getNodeId)
                .orElse("");
    }
}
