package dev.mure.agent.network;

import dev.mure.node.AddressRange;
import dev.mure.node.Mtu;
import dev.mure.node.SubnetLayout;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.MeshNode;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkLayout;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The desired state of a node's kernel and container engine that connects its containers to those on other nodes. Pure.
 *
 * @param address this node's mesh address
 * @param fallbackDnsAddress the mesh address that is translated to the name servers of other nodes
 * @param peers the other nodes
 * @param routes the routes through the mesh
 * @param bridges the networks, whether or not this node needs them
 * @param firewall the complete nftables table, as input for {@code nft}
 * @param targets the addresses behind all virtual IPs
 * @param rejected the reasons why networks cannot exist on this node, by network id
 */
record DataPath(String address, String fallbackDnsAddress, List<Peer> peers, List<KernelRoute> routes,
        List<Bridge> bridges, String firewall,
        Set<String> targets, Map<String, String> rejected) {

    /**
     * Another node, as a WireGuard peer.
     *
     * @param publicKey in Base64
     * @param endpoint HOST:PORT, or empty
     * @param allowedIps the ranges that are reached through the peer
     */
    record Peer(String publicKey, String endpoint, List<AddressRange> allowedIps) {}

    /**
     * A desired route.
     *
     * @param source the source address of packets that the node itself sends
     */
    record KernelRoute(AddressRange destination, String device, String source) {}

    /**
     * A network on this node.
     *
     * @param device the bridge interface, which has the same name on every node
     * @param requestedMtu the MTU from the network's options; the mesh's MTU may be lower
     */
    record Bridge(String networkId, String name, String device, SubnetLayout subnetLayout, int node, boolean attachable,
            boolean internal, OptionalInt requestedMtu) {

        /**
         * @param mesh the mesh's MTU, which limits the size of packets to other nodes
         */
        int mtu(int mesh) {
            return Math.min(requestedMtu.orElse(mesh), mesh);
        }

        AddressRange range() {
            return subnetLayout.range();
        }

        AddressRange nodeRange() {
            return subnetLayout.nodeSubnet(node);
        }

        String gateway() {
            return subnetLayout.gateway(node);
        }

        /**
         * Returns the range from which the engine allocates addresses to containers without a fixed one. Contains only
         * the gateway if the network is not attachable.
         */
        AddressRange dynamicRange() {
            return attachable ? subnetLayout.standaloneRange(node) : nodeRange().subnet(32, 1);
        }

        /** Returns the route from the node to its local containers; the rest of the subnet is on other nodes. */
        KernelRoute localRoute() {
            return new KernelRoute(nodeRange(), device, gateway());
        }
    }

    /** WireGuard rejects the whole configuration if a single key is invalid. */
    private static final int KEY_BYTES = 32;
    /** Interface names have at most 15 characters. */
    private static final int DEVICE_ID_LENGTH = 10;

    /**
     * True if the node participates in networks. If it does not, or if no network has ever existed, the host is left
     * untouched.
     */
    static boolean includesNode(NetworkTable table, String nodeId) {
        return AddressRange.parse(table.mesh().getSubnet()).isPresent() && table.numberOf(nodeId) > 0;
    }

    /**
     * Computes the data path of a node that participates in networks.
     *
     * @param meshDevice name of the interface to the other nodes
     * @param host the host's current state; a network that overlaps a foreign route is rejected
     */
    static DataPath of(NetworkTable table, String nodeId, String meshDevice, HostNetworkState host) {
        AddressRange mesh = AddressRange.parse(table.mesh().getSubnet()).orElseThrow();
        int nodeNumber = table.numberOf(nodeId);
        Map<String, String> rejected = new TreeMap<>();
        List<MeshNetwork> accepted = new ArrayList<>();
        for (MeshNetwork network : table.mesh().getNetworksList()) {
            Optional<String> conflict = layoutOf(network).map(subnetLayout -> findConflict(network, subnetLayout, host))
                    .orElse(Optional.of("its range " + network.getNetwork().getSubnet() + " is invalid"));
            conflict.ifPresentOrElse(reason -> rejected.put(network.getId(), reason), () -> accepted.add(network));
        }
        Mesh.Builder filteredMesh = table.mesh().toBuilder().clearNetworks().addAllNetworks(accepted);
        return of(new NetworkTable(filteredMesh.build(), table.routes(), table.unconfined()), mesh, nodeNumber,
                meshDevice, rejected);
    }

    /**
     * Returns the network's overlap with a foreign route, if any. A network whose bridge already exists came first and
     * has precedence.
     */
    private static Optional<String> findConflict(MeshNetwork network, SubnetLayout subnetLayout,
            HostNetworkState host) {
        return host.link(device(network.getId())).isPresent()
                ? Optional.empty()
                : host.foreignRoutes().stream()
                        .filter(route -> route.destination().overlaps(subnetLayout.range()))
                        .findFirst()
                        .map(route -> subnetLayout.range() + " overlaps " + route.destination() + " (" + route.device()
                                + ")");
    }

    private static DataPath of(NetworkTable table, AddressRange mesh, int nodeNumber, String meshDevice,
            Map<String, String> rejected) {
        String address = mesh.address(nodeNumber);
        String fallbackDnsAddress = mesh.address(mesh.size() - 2);
        List<MeshNode> otherNodes =
                table.mesh().getNodesList().stream()
                        .filter(node -> node.getNumber() != nodeNumber && node.getPublicKey().size() == KEY_BYTES)
                        .toList();
        List<SubnetLayout> networks =
                table.mesh().getNetworksList().stream().flatMap(network -> layoutOf(network).stream()).toList();
        List<KernelRoute> routes = new ArrayList<>();
        routes.add(new KernelRoute(mesh, meshDevice, address));
        for (SubnetLayout network : networks) {
            // Two halves are more specific than the whole subnet, which the network's own bridge claims, and need no
            // update when nodes join or leave.
            int halfPrefix = network.range().prefix() + 1;
            routes.add(new KernelRoute(network.range().subnet(halfPrefix, 0), meshDevice, address));
            routes.add(new KernelRoute(network.range().subnet(halfPrefix, 1), meshDevice, address));
        }
        List<Bridge> bridges = table.mesh().getNetworksList().stream()
                .flatMap(network -> bridge(network, nodeNumber).stream())
                .toList();
        VirtualIps virtualIps = VirtualIps.of(table);
        OverlayFirewall firewall = new OverlayFirewall(meshDevice, mesh, address, fallbackDnsAddress,
                fallbackDnsNodes(table, otherNodes).stream().map(node -> mesh.address(node.getNumber())).toList(),
                networks, bridges,
                virtualIps, table.unconfined());
        return new DataPath(address, fallbackDnsAddress,
                otherNodes.stream().map(node -> peer(node, mesh, networks)).toList(),
                List.copyOf(routes), bridges, firewall.render(), virtualIps.targets(), Map.copyOf(rejected));
    }

    /** Returns the ready nodes, or all if none is: an agent that the managers do not hear may still respond. */
    private static List<MeshNode> fallbackDnsNodes(NetworkTable table, List<MeshNode> otherNodes) {
        Set<String> unready = table.unreadyNodeIds();
        List<MeshNode> ready = otherNodes.stream().filter(node -> !unready.contains(node.getNodeId())).toList();
        return ready.isEmpty() ? otherNodes : ready;
    }

    private static Peer peer(MeshNode node, AddressRange mesh, List<SubnetLayout> networks) {
        Stream<AddressRange> subnetLayout = networks.stream()
                .filter(network -> node.getNumber() <= network.maxNodes())
                .map(network -> network.nodeSubnet(node.getNumber()));
        return new Peer(Base64.getEncoder().encodeToString(node.getPublicKey().toByteArray()), node.getAddress(),
                Stream.concat(Stream.of(mesh.subnet(32, node.getNumber())), subnetLayout).toList());
    }

    /** Returns the network's bridge on a node; empty if the subnet has no range for that node. */
    private static Optional<Bridge> bridge(MeshNetwork network, int node) {
        return layoutOf(network).filter(subnetLayout -> node <= subnetLayout.maxNodes())
                .map(subnetLayout -> new Bridge(network.getId(), network.getName(), device(network.getId()),
                        subnetLayout, node,
                        network.getNetwork().getAttachable(), network.getNetwork().getInternal(),
                        requestedMtu(network.getNetwork())));
    }

    /** Parses the MTU option. A network created by an earlier version may have an invalid value, which is ignored. */
    private static OptionalInt requestedMtu(Network network) {
        return network.getOptionsList().stream()
                .filter(option -> option.getKey().equals(Mtu.OPTION))
                .map(option -> Mtu.parse(option.getValue()))
                .findFirst()
                .orElse(OptionalInt.empty());
    }

    static Optional<SubnetLayout> layoutOf(MeshNetwork network) {
        NetworkLayout layout = network.getNetwork().getLayout();
        return SubnetLayout.of(network.getNetwork().getSubnet(), layout.getVirtualIpPrefix(), layout.getNodePrefix())
                .filter(subnetLayout -> subnetLayout.range().prefix() <= SubnetLayout.MAX_PREFIX);
    }

    static String device(String networkId) {
        return "mure-" + networkId.substring(0, Math.min(DEVICE_ID_LENGTH, networkId.length()));
    }
}
