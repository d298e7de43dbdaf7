package dev.mure.manager.api.control.usage;

import static dev.mure.manager.api.control.usage.UsageQuery.CACHE_TTL;
import static dev.mure.manager.api.control.usage.UsageQuery.TIMEOUT;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AgentResult;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.common.SharedQueries;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.CountRequests;
import dev.mure.v1.Node;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Service;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Queries the nodes that serve domains for their request counts. Thread-safe. */
public final class TrafficQuery {

    private final AgentQueries agents;
    private final SharedQueries shared;

    public TrafficQuery(AgentQueries agents, LongSupplier nanoTime) {
        this.agents = agents;
        this.shared = new SharedQueries(agents, CACHE_TTL, nanoTime);
    }

    /** Reports on the given services. No node is queried unless one of the services has a domain. */
    public TrafficReport report(ClusterState state, Collection<Service> services) throws InterruptedException {
        List<Service> served = services.stream()
                .filter(service -> !service.getRemoved() && service.getEndpoint().getDomainsCount() > 0)
                .toList();
        List<Node> nodes = served.isEmpty() ? List.of() : servingNodes(state);
        AgentQuery query = AgentQuery.newBuilder().setCountRequests(CountRequests.getDefaultInstance()).build();
        return new TrafficReport(served, nodes, counts(nodes, node -> shared.tryQuery(node.getId(), query, TIMEOUT)));
    }

    /** Returns the current counts of the given services, by the id of each node that responds. Uses no cache. */
    public Map<String, RequestsCounted> count(ClusterState state, Collection<String> serviceIds)
            throws InterruptedException {
        AgentQuery query = AgentQuery.newBuilder()
                .setCountRequests(CountRequests.newBuilder().addAllServiceIds(serviceIds))
                .build();
        return counts(servingNodes(state), node -> agents.tryQuery(node.getId(), query, TIMEOUT));
    }

    private static List<Node> servingNodes(ClusterState state) {
        return state.nodes().stream().filter(NodeConditions::receivesRoutes).toList();
    }

    private static Map<String, RequestsCounted> counts(List<Node> nodes, FanOut.NodeQuery query)
            throws InterruptedException {
        return FanOut.queryAll(nodes, query).stream()
                .filter(result -> result.response().hasRequestsCounted())
                .collect(Collectors.toMap(AgentResult::nodeId, result -> result.response().getRequestsCounted()));
    }
}
