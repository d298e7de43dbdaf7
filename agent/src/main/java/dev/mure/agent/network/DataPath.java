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
 * What a node's kernel and container engine should have, so that its containers reach those of others. Pure.
 *
 * @param address
 *            the node's own in the mesh
 * @param second
 *            the mesh's address that leads to the name servers of other nodes
 * @param peers
 *            the other nodes
 * @param ways
 *            routes through the mesh
 * @param bridges
 *            the networks, whether they are needed on this node or not
 * @param firewall
 *            the whole table, as `nft` reads it
 * @param targets
 *            addresses that virtual IPs lead to
 * @param refused
 *            why networks can't be here, by their ids
 */
record DataPath(String address, String second, List<Peer> peers, List<Way> ways, List<Bridge> bridges, String firewall,
        Set<String> targets, Map<String, String> refused) {

    /**
     * Another node.
     *
     * @param key
     *            its public one, in Base64
     * @param place
     *            HOST:PORT, or empty
     * @param ranges
     *            what is behind it
     */
    record Peer(String key, String place, List<AddressRange> ranges) {}

    /**
     * A route.
     *
     * @param source
     *            address that the node itself sends from
     */
    record Way(AddressRange to, String device, String source) {}

    /**
     * A network on this node.
     *
     * @param device
     *            its interface, which has the same name on every node
     * @param packetSize
     *            that somebody wants; the mesh may take less
     */
    record Bridge(String networkId, String name, String device, SubnetLayout parts, int node, boolean attachable,
            boolean internal, OptionalInt packetSize) {

        /** @param mesh
         *            how large packets to other nodes may be */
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

        /** From which the engine gives addresses to containers that bring none: none but the gateway's if nobody may join by hand. */
        AddressRange given() {
            return attachable ? parts.attached(node) : own().part(32, 1);
        }

        /** How the node itself gets to the containers: the rest of the range is elsewhere. */
        Way way() {
            return new Way(own(), device, gateway());
        }
    }

    /** WireGuard takes nothing of what it is told if one key is none. */
    private static final int KEY_BYTES = 32;
    /** Interfaces have names of at most 15 characters. */
    private static final int ID_IN_DEVICE = 10;

    /** Whether the node has a part in networks. If not, or if there have never been any, nothing of the machine is touched. */
    static boolean concerns(NetworkTable table, String nodeId) {
        return AddressRange.parse(table.mesh().getSubnet()).isPresent() && self(table, nodeId).isPresent();
    }

    private static Optional<MeshNode> self(NetworkTable table, String nodeId) {
        return table.mesh().getNodesList().stream().filter(node -> node.getNodeId().equals(nodeId)).findFirst();
    }

    /**
     * Of a node that has a part in networks.
     *
     * @param meshDevice
     *            name of the interface to the other nodes
     * @param machine
     *            what it has now: addresses of others stay theirs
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

    /** One that is there already came before the others. */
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
            // Two halves go before the whole range, which the network's own bridge claims, and need no change when nodes come and go.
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

    /** Empty if the node has no part of it. */
    private static Optional<Bridge> bridge(MeshNetwork network, int node) {
        return parts(network).filter(parts -> node <= parts.nodes())
                .map(parts -> new Bridge(network.getId(), network.getName(), device(network.getId()), parts, node,
                        network.getNetwork().getAttachable(), network.getNetwork().getInternal(),
                        packetSize(network.getNetwork())));
    }

    /** A network of an earlier version may have an option that says nothing. */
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
