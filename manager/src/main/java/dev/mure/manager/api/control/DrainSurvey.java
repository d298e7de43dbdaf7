package dev.mure.manager.api.control;

import com.google.protobuf.Message;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.SurveyedPaths;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.PathCopy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateNodeRequest;
import java.util.List;
import java.util.function.Supplier;

/**
 * Surveys the writable bind mounts of a node's tasks before it is drained. Whether a task may leave depends on which
 * nodes have content there, and the service's last survey may be months old.
 */
public record DrainSurvey(AgentQueries agents, Supplier<ClusterState> state) {

    /** Extends the decision of a request that drains a node; returns any other unchanged. */
    public <R extends Message> Decision<R> extend(Decision<R> decision, UpdateNodeRequest request)
            throws InterruptedException {
        // A reader may plan a drain, but may not explore the hosts.
        if (request.getAvailability() != Node.Availability.DRAIN || Caller.current().kind() == Caller.Kind.READER) {
            return decision;
        }
        ClusterState current = state.get();
        String nodeId;
        try {
            nodeId = ObjectLookup.node(current, request.getNode()).getId();
        } catch (RejectedException e) {
            return decision; // Left to the decision, whose state may be newer.
        }
        ServiceViews views = new ServiceViews(current);
        List<ServiceSpec> specs = current.tasksOnNode(nodeId).stream()
                .filter(task -> TaskStates.isLive(task) && task.getOnlyNodeId().isEmpty()).map(Task::getServiceId)
                .distinct().flatMap(id -> current.service(id).stream())
                .filter(service -> !service.hasJob() && !service.getRemoved()).map(views::spec)
                .filter(spec -> !BindSources.writable(spec.getTask()).isEmpty()).toList();
        List<PathCopy> copies = new HostPathQuery(agents, state).onAllNodes(SurveyedPaths.pathsOf(specs));
        // Otherwise the node's earlier response, that a directory is empty, would pass for a new one.
        return copies.stream().anyMatch(copy -> copy.getNodeId().equals(nodeId))
                ? new SurveyedPaths(specs, copies).inExistingServices(decision)
                : decision;
    }
}
