package dev.mure.agent.network;

import dev.mure.agent.routes.RouteTable;
import dev.mure.node.AddressRange;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNode;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Route;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A snapshot of the mesh and the routes that the managers sent.
 *
 * @param unconfined the addresses in internal networks whose containers also have another kind of network. The engine
 *     may give such a container its default route through the internal one
 */
public record NetworkTable(Mesh mesh, List<Route> routes, Set<String> unconfined) {

    public NetworkTable {
        routes = List.copyOf(routes);
    }

    public NetworkTable(Mesh mesh, List<Route> routes) {
        this(mesh, routes, Set.of());
    }

    public static NetworkTable of(RouteTable table, Set<String> unconfined) {
        return new NetworkTable(table.mesh(), List.copyOf(table.services().values()), unconfined);
    }

    /** Returns the nodes that are expected to respond. */
    List<MeshNode> readyNodes() {
        Set<String> unready = unreadyNodeIds();
        return mesh.getNodesList().stream().filter(node -> !unready.contains(node.getNodeId())).toList();
    }

    Set<String> unreadyNodeIds() {
        return routes.stream().map(Route::getUnreadyNodeId).filter(id -> !id.isEmpty()).collect(Collectors.toSet());
    }

    /** Returns the node's mesh number; 0 if it has none. */
    int numberOf(String nodeId) {
        return mesh.getNodesList().stream().filter(node -> node.getNodeId().equals(nodeId))
                .mapToInt(MeshNode::getNumber)
                .findFirst().orElse(0);
    }

    /** True if a network has no subnet for the node. */
    boolean shutsOut(String nodeId) {
        int number = numberOf(nodeId);
        return mesh.getNetworksList().stream().flatMap(network -> DataPath.layoutOf(network).stream())
                .anyMatch(layout -> layout.maxNodes() < number);
    }

    /** True if the address is in the node's subnet of its network. */
    boolean isOnNode(NetworkAddress address, String nodeId) {
        int number = numberOf(nodeId);
        return mesh.getNetworksList().stream().filter(network -> network.getId().equals(address.getNetworkId()))
                .flatMap(network -> DataPath.layoutOf(network).stream())
                .anyMatch(layout -> number <= layout.maxNodes()
                        && AddressRange.parse(address.getAddress()).filter(layout.nodeSubnet(number)::contains)
                                .isPresent());
    }

    /** True if both tables result in the same network configuration. Most route changes affect only published ports. */
    boolean isEquivalentTo(NetworkTable other) {
        return mesh.equals(other.mesh) && unconfined.equals(other.unconfined)
                && unreadyNodeIds().equals(other.unreadyNodeIds())
                && VirtualIps.of(this).equals(VirtualIps.of(other));
    }
}
