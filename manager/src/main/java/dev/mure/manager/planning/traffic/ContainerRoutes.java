package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.MeshNodes;
import dev.mure.manager.planning.network.NetworkLayouts;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.AddressRange;
import dev.mure.v1.AttachedContainer;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.ContainerEndpoint;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Network;
import dev.mure.v1.Node;
import dev.mure.v1.Route;
import java.util.Optional;

/**
 * Builds the routes that carry the names of plain containers to agents. There is one route per node, so that a change
 * affects only that node's route.
 */
final class ContainerRoutes {

    private static final String PREFIX = "node:";

    private ContainerRoutes() {}

    /** Returns the id of a node's route, which cannot collide with a service id. */
    static String id(String nodeId) {
        return PREFIX + nodeId;
    }

    /** Returns the id of the node that a route belongs to; empty for a service's route. */
    static Optional<String> nodeOf(String routeId) {
        return routeId.startsWith(PREFIX) ? Optional.of(routeId.substring(PREFIX.length())) : Optional.empty();
    }

    /** Returns the node's route; empty if the node has no plain containers in attachable networks, or is down. */
    static Optional<Route> of(ClusterState state, String nodeId) {
        return state.node(nodeId).filter(TaskStates::isProxying).filter(MeshNodes::isMember)
                .map(node -> node.getContainers().getContainersList().stream()
                        .map(container -> withOwnEndpoints(state, node, container))
                        .filter(container -> container.getEndpointsCount() > 0)
                        .toList())
                .filter(containers -> !containers.isEmpty())
                .map(containers -> Route.newBuilder().setServiceId(id(nodeId))
                        .setContainers(AttachedContainers.newBuilder().addAllContainers(containers)).build());
    }

    /**
     * Drops all endpoints that are not in the node's own subnet of an attachable network: a node may report no other
     * addresses.
     */
    private static AttachedContainer withOwnEndpoints(ClusterState state, Node node, AttachedContainer container) {
        return container.toBuilder().clearEndpoints()
                .addAllEndpoints(container.getEndpointsList().stream()
                        .filter(endpoint -> isInNodeSubnet(state, node.getMeshNumber(), endpoint)).toList())
                .build();
    }

    private static boolean isInNodeSubnet(ClusterState state, int node, ContainerEndpoint endpoint) {
        Optional<AddressRange> address = AddressRange.parse(endpoint.getAddress())
                .filter(range -> range.address(0).equals(endpoint.getAddress()));
        return TaskNetworks.find(state, endpoint.getNetworkId())
                .map(NamedObject::getNetwork)
                .filter(Network::getAttachable)
                .flatMap(NetworkLayouts::subnetLayout)
                .filter(layout -> node <= layout.maxNodes()
                        && address.filter(layout.nodeSubnet(node)::contains).isPresent())
                .isPresent();
    }
}
