package dev.mure.manager.api.control.usage;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.CountRequests;
import dev.mure.v1.Node;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Service;
import io.grpc.StatusException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Queries the nodes that serve domains for their request counts. Thread-safe. */
public final class TrafficQuery {

    /** The first feature level at which agents serve domains. */
    private static final int MIN_FEATURE_LEVEL = 12;

    private final AgentQueries agents;
    private final LongSupplier nanoTime;
    private final SharedQueries<Optional<RequestsCounted>> allServices;

    public TrafficQuery(AgentQueries agents, LongSupplier nanoTime) {
        this.agents = agents;
        this.nanoTime = nanoTime;
        this.allServices = queriesFor(List.of());
    }

    /** Reports on the given services. No node is queried unless one of the services has a domain. */
    public TrafficReport report(ClusterState state, Collection<Service> services) throws InterruptedException {
        List<Service> served = services.stream()
                .filter(service -> !service.getRemoved() && service.getEndpoint().getDomainsCount() > 0)
                .toList();
        List<Node> nodes = served.isEmpty() ? List.of() : servingNodes(state);
        return new TrafficReport(served, nodes, responses(allServices, nodes));
    }

    /** Returns the current counts of the given services, by the id of each node that responds. Uses no cache. */
    public Map<String, RequestsCounted> count(ClusterState state, Collection<String> serviceIds)
            throws InterruptedException {
        return responses(queriesFor(serviceIds), servingNodes(state));
    }

    private static List<Node> servingNodes(ClusterState state) {
        return state.nodes().stream()
                .filter(node -> TaskStates.isProxying(node)
                        && node.getDescription().getFeatureLevel() >= MIN_FEATURE_LEVEL)
                .toList();
    }

    private static Map<String, RequestsCounted> responses(SharedQueries<Optional<RequestsCounted>> queries,
            List<Node> nodes) throws InterruptedException {
        Map<String, RequestsCounted> responses = new HashMap<>();
        queries.query(nodes).forEach((nodeId, result) -> result.ifPresent(counts -> responses.put(nodeId, counts)));
        return responses;
    }

    private SharedQueries<Optional<RequestsCounted>> queriesFor(Collection<String> serviceIds) {
        AgentQuery query = AgentQuery.newBuilder()
                .setCountRequests(CountRequests.newBuilder().addAllServiceIds(serviceIds))
                .build();
        return new SharedQueries<>("traffic", nodeId -> queryNode(nodeId, query), Optional.empty(), nanoTime);
    }

    private Optional<RequestsCounted> queryNode(String nodeId, AgentQuery query) throws InterruptedException {
        try {
            return Optional.of(agents.query(nodeId, query, SharedQueries.TIMEOUT))
                    .filter(AgentResponse::hasRequestsCounted)
                    .map(AgentResponse::getRequestsCounted);
        } catch (StatusException e) {
            return Optional.empty();
        }
    }
}
