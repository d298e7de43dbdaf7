package dev.mure.agent.network;

import dev.mure.agent.network.DataPath.Bridge;
import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Renders the node's nftables table, which implements virtual IPs and network isolation. The table replaces its
 * predecessor atomically.
 *
 * @param meshDevice the interface to the other nodes
 * @param mesh the range of the nodes' mesh addresses
 * @param address this node's mesh address
 * @param fallbackDnsAddress the address that is translated to the name servers of other nodes
 * @param peerAddresses the mesh addresses of those nodes
 * @param networks all networks of the cluster
 * @param bridges the networks in which this node has a range
 * @param unconfined as in {@link NetworkTable}
 */
record OverlayFirewall(String meshDevice, AddressRange mesh, String address, String fallbackDnsAddress,
        List<String> peerAddresses,
        List<SubnetLayout> networks, List<Bridge> bridges, VirtualIps virtualIps, Set<String> unconfined) {

    static final String TABLE = "mure";

    /**
     * While this node's agent is down, redirects to other nodes the queries of containers that are not configured with
     * Mure's name servers.
     */
    static final String DNS_FAILOVER_RULES = """
            flush chain ip mure own_names
            add rule ip mure own_names goto names
            """;

    /**
     * Sends tasks' queries to other nodes while no socket listens here. The engine would otherwise wait for an ICMP error
     * before it tries the second server, and the kernel limits their rate. Also lets a task in an internal network reply
     * to the agent's UDP sockets after conntrack has forgotten the flow. Needs the module {@code nft_socket}.
     */
    static final String SOCKET_RULES = """
            add chain ip mure if_unheard
            add rule ip mure if_unheard socket transparent 0 accept
            add rule ip mure if_unheard goto names
            add rule ip mure pre iifname != $mesh_device ip saddr @nets ip daddr $own_address \
            meta l4proto { tcp, udp } th dport 53 goto if_unheard
            insert rule ip mure asked ip daddr @internal udp dport >= 1024 socket wildcard 0 accept
            """;

    /**
     * The static chains:
     * <ul>
     * <li>{@code source} prevents containers from spoofing addresses; packets from the {@link HairpinLink} have passed
     *     it before.
     * <li>{@code pre} and {@code out} DNAT packets from containers and from the node itself to tasks.
     * <li>{@code answers} notes the containers to which the agent has just responded. After an error an engine tries
     *     its second server at once, and that query stays here, because another node may be dead. After silence, as from
     *     an agent that hangs, it waits for 4 s, so the note has expired.
     * <li>{@code guard} allows only traffic within one network, and marks the packets that Docker must not drop.
     *     Everything else, including published ports, is left to the user's own rules.
     * <li>{@code asked} marks queries to the agent's name server, which a default-deny firewall would drop. It
     *     refuses other connections to this node from internal networks and from the containers of other nodes.
     * <li>{@code other_nodes} keeps containers from the mesh addresses of other nodes, except for DNS and what
     *     the kernel forwards there for a published port.
     * <li>{@code post} preserves source addresses that Docker would masquerade.
     * </ul>
     */
    private static final String RULES = """
             chain source { type filter hook prerouting priority -150;
              ct state established,related accept
              iifname { "lo", $loop_device } accept
              ip saddr @nets iifname . ip saddr != @from drop
              ip saddr $mesh_range iifname . ip saddr != @from drop; }
             set answered { type ipv4_addr; flags dynamic, timeout; timeout 2s; }
             chain answers { type filter hook output priority filter;
              ip saddr $own_address udp sport 53 update @answered { ip daddr }
              ip saddr $own_address tcp sport 53 tcp flags & psh == psh update @answered { ip daddr }; }
             chain pre { type nat hook prerouting priority -110;
              ip saddr . ip daddr @same ip daddr vmap @services
              ip daddr $second_server ip saddr @answered meta l4proto { tcp, udp } th dport 53 goto own_names
              ip saddr @nets ip daddr $second_server meta l4proto { tcp, udp } th dport 53 goto names
              ip saddr @attached ip daddr @gateways meta l4proto { tcp, udp } th dport 53 goto own_names
              ip saddr @attached ip daddr != @nets meta l4proto { tcp, udp } th dport 53 goto own_names; }
             chain own_names { dnat to $own_address; }
             chain out { type nat hook output priority -110;
              ip daddr vmap @services; }
             chain refuse { meta l4proto tcp reject with tcp reset
              reject; }
             chain asked { type filter hook input priority mangle;
              ip saddr @nets ip daddr $own_address meta l4proto { tcp, udp } th dport 53 goto allow
              iifname "lo" accept
              ct state != new accept
              tcp flags & (syn | ack) != syn accept
              iifname $mesh_device ip saddr @nets goto refuse
              ip saddr @internal ip saddr != @unconfined goto refuse; }
             chain other_nodes { ct status dnat return
              ip saddr @nets meta l4proto { tcp, udp } th dport 53 return
              goto refuse; }
             chain unserved { type filter hook output priority -90;
              ip daddr @virtual goto refuse; }
             chain allow { meta mark set meta mark | $own_mark accept; }
             chain guard { type filter hook forward priority -10;
              oifname $mesh_device ip daddr $mesh_range ct state new jump other_nodes
              ip saddr != @nets ip daddr != @nets accept
              oifname $mesh_device tcp flags syn tcp option maxseg size set rt mtu
              ip daddr @virtual goto refuse
              ip saddr . ip daddr @same goto allow
              iifname $mesh_device ip saddr $mesh_range goto allow
              oifname $mesh_device ip daddr $mesh_range ct state established,related goto allow
              ip saddr @nets ip daddr $mesh_range meta l4proto { tcp, udp } th dport 53 goto allow
              ct state established,related accept
              ip saddr @internal ip saddr != @unconfined goto refuse
              ct status dnat ct original ip daddr != @nets accept
              ip daddr @nets goto refuse; }
             chain post { type nat hook postrouting priority 90;
              ip saddr . ip daddr @self masquerade
              ip saddr . ip daddr @same snat to ip saddr
              ip saddr @nets ip daddr $mesh_range meta l4proto { tcp, udp } th dport 53 snat to ip saddr
              ct status dnat oifname $mesh_device masquerade; }
            """;

    /** Returns a sample that uses every kind of rule, for probing a host's support. */
    static OverlayFirewall example() {
        AddressRange mesh = new AddressRange(0x0A7FF000, 20);
        SubnetLayout network = new SubnetLayout(new AddressRange(0x0A400000, 18));
        Bridge bridge = new Bridge("example", "example", "mure-example", network, 1, true, true, OptionalInt.empty());
        VirtualIps services = new VirtualIps(Map.of(network.virtualIps().address(1),
                List.of(network.nodeSubnet(1).address(2), network.nodeSubnet(2).address(2))));
        return new OverlayFirewall(NodeNetworks.MESH_INTERFACE, mesh, mesh.address(1), mesh.address(9),
                List.of(mesh.address(2), mesh.address(3)), List.of(network), List.of(bridge), services, Set.of());
    }

    String render() {
        return """
                define mesh_device = "%s"
                define mesh_range = %s
                define own_address = %s
                define second_server = %s
                define own_mark = %s
                define loop_device = "%s"
                table ip mure
                delete table ip mure
                table ip mure {
                %s%s%s}
                """.formatted(meshDevice, mesh, address, fallbackDnsAddress, MarkRule.MARK, HairpinLink.DEVICE, sets(),
                serviceChains(),
                RULES);
    }

    private String sets() {
        Stream<String> allowedSources = Stream.concat(Stream.of(quoted(meshDevice) + " . " + mesh),
                Stream.concat(networks.stream().map(network -> quoted(meshDevice) + " . " + network.range()),
                        bridges.stream().map(bridge -> quoted(bridge.device()) + " . " + bridge.nodeRange())));
        return set("nets", "ipv4_addr", true, networks.stream().map(network -> network.range().toString()))
                + set("virtual", "ipv4_addr", true, networks.stream().map(network -> network.virtualIps().toString()))
                + set("internal", "ipv4_addr", true, ranges(Bridge::internal, Bridge::range))
                + set("unconfined", "ipv4_addr", false, onThisNode(unconfined))
                + set("attached", "ipv4_addr", true, ranges(Bridge::attachable, Bridge::dynamicRange))
                + set("gateways", "ipv4_addr", false, bridges.stream().filter(Bridge::attachable).map(Bridge::gateway))
                + set("same", "ipv4_addr . ipv4_addr", true,
                        networks.stream().map(network -> network.range() + " . " + network.range()))
                + set("from", "ifname . ipv4_addr", true, allowedSources)
                + set("self", "ipv4_addr . ipv4_addr", false,
                        onThisNode(virtualIps.targets()).map(task -> task + " . " + task));
    }

    private Stream<String> ranges(Function<Bridge, Boolean> filter, Function<Bridge, AddressRange> range) {
        return bridges.stream().filter(filter::apply).map(bridge -> range.apply(bridge).toString());
    }

    private Stream<String> onThisNode(Set<String> addresses) {
        return addresses.stream()
                .filter(task -> AddressRange.parse(task)
                        .filter(taskAddress -> bridges.stream()
                                .anyMatch(bridge -> bridge.nodeRange().contains(taskAddress)))
                        .isPresent())
                .sorted();
    }

    private static String set(String name, String type, boolean interval, Stream<String> elements) {
        return " set " + name + " { type " + type + ";" + (interval ? " flags interval;" : "")
                + elements(elements.toList()) + " }\n";
    }

    private static String elements(List<String> values) {
        return values.isEmpty() ? "" : " elements = { " + String.join(", ", values) + " };";
    }

    /** Renders one chain per virtual IP, which balances over its tasks round-robin. */
    private String serviceChains() {
        List<String> chains = new ArrayList<>();
        List<String> verdicts = new ArrayList<>();
        for (Map.Entry<String, List<String>> service : virtualIps.byAddress().entrySet()) {
            String chain = "to_" + service.getKey().replace('.', '_');
            chains.add(" chain " + chain + " { "
                    + (service.getValue().isEmpty() ? "drop" : "dnat to " + roundRobin(service.getValue()))
                    + "; }\n");
            verdicts.add(service.getKey() + " : goto " + chain);
        }
        chains.add(" chain names { dnat to " + roundRobin(peerAddresses.isEmpty() ? List.of(address) : peerAddresses)
                + "; }\n");
        return String.join("", chains) + " map services { type ipv4_addr : verdict;" + elements(verdicts) + " }\n";
    }

    /** Returns an expression that selects the addresses round-robin. */
    static String roundRobin(List<String> values) {
        return values.size() == 1
                ? values.getFirst()
                : "numgen inc mod " + values.size() + " map { " + IntStream.range(0, values.size())
                        .mapToObj(i -> i + " : " + values.get(i))
                        .collect(Collectors.joining(", ")) + " }";
    }

    private static String quoted(String device) {
        return '"' + device + '"';
    }
}
