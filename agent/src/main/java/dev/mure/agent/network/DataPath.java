package dev.mure.agent.network;

import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.node.Mtu;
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
record DataPath(String address, String second, List<Peer> peers, List<Way> ways, List<Bridge> bridges, String firewall,
        Set<String> targets, Map<String, String> refused) {

    /**
     * Another node, as a WireGuard peer.
     *
     * @param publicKey in Base64
     * @param endpoint HOST:PORT, or empty
     * @param allowedIps the ranges that are reached through the peer
     */
    record Peer(String key, String place, List<AddressRange> ranges) {}

    /**
     * A desired route.
     *
     * @param source the source address of packets that the node itself sends
     */
    record Way(AddressRange to, String device, String source) {}

    /**
     * A network on this node.
     *
     * @param device the bridge interface, which has the same name on every node
     * @param requestedMtu the MTU from the network's options; the mesh's MTU may be lower
     */
    record Bridge(String networkId, String name, String device, SubnetLayout parts, int node, boolean attachable,
            boolean internal, OptionalInt packetSize) {

        /**
         * @param mesh the mesh's MTU, which limits the size of packets to other nodes
         */
        int mtu(int mesh) {
            return Math.min(packetSize.orElse(mesh), mesh);
        }

        AddressRange range() {
            return parts.range();
        }

        AddressRange own() {
            return parts.ofNode(node);
        }

        String gateway() {
            return parts.gateway(node);
        }

        /**
         * Returns the range from which the engine allocates addresses to containers without a fixed one. Contains only
         * the gateway if the network is not attachable.
         */
        AddressRange given() {
            return attachable ? parts.attached(node) : own().part(32, 1);
        }

        /** Returns the route from the node to its local containers; the rest of the subnet is on other nodes. */
        Way way() {
            return new Way(own(), device, gateway());
        }
    }

    /** WireGuard rejects the whole configuration if a single key is invalid. */
    private static final int KEY_BYTES = 32;
    /** Interface names have at most 15 characters. */
    private static final int ID_IN_DEVICE = 10;

    /**
     * True if the node participates in networks. If it does not, or if no network has ever existed, the host is left
     * untouched.
     */
    static boolean concerns(NetworkTable table, String nodeId) {
        return AddressRange.parse(table.mesh().getSubnet()).isPresent() && self(table, nodeId).isPresent();
    }

    private static Optional<MeshNode> self(NetworkTable table, String nodeId) {
        return table.mesh().getNodesList().stream().filter(node -> node.getNodeId().equals(nodeId)).findFirst();
    }

    /**
     * Computes the data path of a node that participates in networks.
     *
     * @param meshDevice name of the interface to the other nodes
     * @param host the host's current state; a network that overlaps a foreign route is rejected
     */
    static DataPath of(NetworkTable table, String nodeId, String meshDevice, HostNetworkState machine) {
        AddressRange mesh = AddressRange.parse(table.mesh().getSubnet()).orElseThrow();
        int self = self(table, nodeId).orElseThrow().getNumber();
        Map<String, String> refused = new TreeMap<>();
        List<MeshNetwork> possible = new ArrayList<>();
        for (MeshNetwork network : table.mesh().getNetworksList()) {
            Optional<String> obstacle = parts(network).map(parts -> obstacle(network, parts, machine))
                    .orElse(Optional.of("its range " + network.getNetwork().getSubnet() + " is none"));
            obstacle.ifPresentOrElse(why -> refused.put(network.getId(), why), () -> possible.add(network));
        }
        Mesh.Builder rest = table.mesh().toBuilder().clearNetworks().addAllNetworks(possible);
        return of(new NetworkTable(rest.build(), table.routes()), mesh, self, meshDevice, refused);
    }

    /**
     * Returns the network's overlap with a foreign route, if any. A network whose bridge already exists came first and
     * has precedence.
     */
    private static Optional<String> obstacle(MeshNetwork network, SubnetLayout parts, HostNetworkState machine) {
        return machine.link(device(network.getId())).isPresent()
                ? Optional.empty()
                : machine.foreign().stream()
                        .filter(way -> way.to().overlaps(parts.range()))
                        .findFirst()
                        .map(way -> parts.range() + " overlaps " + way.to() + " (" + way.device() + ")");
    }

    private static DataPath of(NetworkTable table, AddressRange mesh, int self, String meshDevice,
            Map<String, String> refused) {
        String address = mesh.address(self);
        String second = mesh.address(mesh.size() - 2);
        List<MeshNode> others =
                table.mesh().getNodesList().stream()
                        .filter(node -> node.getNumber() != self && node.getPublicKey().size() == KEY_BYTES)
                        .toList();
        List<SubnetLayout> networks =
                table.mesh().getNetworksList().stream().flatMap(network -> parts(network).stream()).toList();
        List<Way> ways = new ArrayList<>();
        ways.add(new Way(mesh, meshDevice, address));
        for (SubnetLayout network : networks) {
            // Two halves are more specific than the whole subnet, which the network's own bridge claims, and need no
            // update when nodes join or leave.
            int half = network.range().prefix() + 1;
            ways.add(new Way(network.range().part(half, 0), meshDevice, address));
            ways.add(new Way(network.range().part(half, 1), meshDevice, address));
        }
        List<Bridge> bridges = table.mesh().getNetworksList().stream()
                .flatMap(network -> bridge(network, self).stream())
                .toList();
        VirtualIps virtual = VirtualIps.of(table);
        OverlayFirewall firewall = new OverlayFirewall(meshDevice, mesh, address, second,
                others.stream().map(node -> mesh.address(node.getNumber())).toList(), networks, bridges, virtual);
        return new DataPath(address, second, others.stream().map(node -> peer(node, mesh, networks)).toList(),
                List.copyOf(ways), bridges, firewall.text(), virtual.targets(), Map.copyOf(refused));
    }

    private static Peer peer(MeshNode node, AddressRange mesh, List<SubnetLayout> networks) {
        Stream<AddressRange> parts = networks.stream()
                .filter(network -> node.getNumber() <= network.nodes())
                .map(network -> network.ofNode(node.getNumber()));
        return new Peer(Base64.getEncoder().encodeToString(node.getPublicKey().toByteArray()), node.getAddress(),
                Stream.concat(Stream.of(mesh.part(32, node.getNumber())), parts).toList());
    }

    /** Returns the network's bridge on a node; empty if the subnet has no range for that node. */
    private static Optional<Bridge> bridge(MeshNetwork network, int node) {
        return parts(network).filter(parts -> node <= parts.nodes())
                .map(parts -> new Bridge(network.getId(), network.getName(), device(network.getId()), parts, node,
                        network.getNetwork().getAttachable(), network.getNetwork().getInternal(),
                        packetSize(network.getNetwork())));
    }

    /** Parses the MTU option. A network created by an earlier version may have an invalid value, which is ignored. */
    private static OptionalInt packetSize(Network network) {
        return network.getOptionsList().stream()
                .filter(option -> option.getKey().equals(Mtu.OPTION))
                .map(option -> Mtu.parse(option.getValue()))
                .findFirst()
                .orElse(OptionalInt.empty());
    }

    static Optional<SubnetLayout> parts(MeshNetwork network) {
        NetworkLayout layout = network.getNetwork().getLayout();
        return SubnetLayout.of(network.getNetwork().getSubnet(), layout.getVirtualIpPrefix(), layout.getNodePrefix())
                .filter(parts -> parts.range().prefix() <= SubnetLayout.LONGEST_PREFIX);
    }

    static String device(String networkId) {
        return "mure-" + networkId.substring(0, Math.min(ID_IN_DEVICE, networkId.length()));
    }
}
