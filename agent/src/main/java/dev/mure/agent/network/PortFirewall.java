package dev.mure.agent.network;

import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.routes.TargetPortLookup;
import dev.mure.node.AddressRange;
import dev.mure.node.PortScopes;
import dev.mure.v1.IngressPort;
import dev.mure.v1.MeshNode;
import dev.mure.v1.PortConfig.Protocol;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Renders the node's nftables rules for published ports. Nearly all of them apply only while no agent is listening.
 *
 * @param open the published ports, each with the addresses to which it is restricted; none for all, and
 *     {@code 0.0.0.0} for those of IPv4
 * @param forwards the DNAT targets of those ports that have any
 * @param returnPath true if replies to client addresses that the agent used as its source are routed back to the agent
 */
record PortFirewall(SortedMap<Port, List<String>> open, SortedMap<Port, Forward> forwards, boolean returnPath) {

    static final String TABLE = "mure_ports";

    /** Packets with this mark are delivered locally, regardless of their destination address. */
    static final String LOCAL_MARK = "0x4000000";

    /**
     * Marks packets that arrive a second time, to be forwarded to a task and masqueraded. Their connections carry the
     * mark too, because other software may use the same packet mark.
     */
    private static final String HAIRPIN_MARK = "0x8000000";
    private static final String CLEAR_HAIRPIN_MASK = "0xf7ffffff";

    private static final Duration HOLD_TIMEOUT = Duration.ofSeconds(60);

    /** The port on which agents serve DNS. */
    private static final int DNS_PORT = 53;

    private static final String ACCEPT_IF_LISTENING = "socket transparent 0 accept";

    /** Deletes the tables, whether or not they exist. */
    static final String DELETE_TABLES = """
            table inet %1$s
            delete table inet %1$s
            table ip %1$s
            delete table ip %1$s
            """.formatted(TABLE);

    /** Makes the kernel forward new connections even though a process is listening. */
    static final String BYPASS_LISTENERS = "flush chain inet " + TABLE + " listened\n";
    /**
     * Reverts {@link #BYPASS_LISTENERS}. The agent's closed connections stay in TIME_WAIT, and would pass for a listener
     * if a client reuses its port. They have no socket mark, and are ignored for as long as clients are held.
     */
    static final String RESTORE_LISTENERS = """
            add rule inet %1$s listened socket mark >= 0 %2$s
            add rule inet %1$s listened tcp dport != @held %2$s
            """.formatted(TABLE, ACCEPT_IF_LISTENING);

    /**
     * The static chains, which take effect when no socket listens on a port. {@code arrived} runs after the host's own
     * firewall, which therefore still filters the traffic, and {@code second} sends the accepted packets through the
     * {@link HairpinLink} to {@code again}. Connections from the node's own processes are already tracked by then, and
     * are held instead.
     *
     * <p>{@code apart} uses a separate conntrack zone, so that a UDP flow that the agent served does not block later
     * datagrams from the same client. {@code through} marks forwarded packets because Docker drops unknown traffic,
     * including that of connections still open after an agent is back.
     */
    private static final String RULES = """
             chain listened { %3$s; }
             chain arrived { type filter hook input priority 300;
              meta mark set meta mark & %5$s
              meta l4proto tcp tcp flags & (syn | ack) != syn accept
              meta l4proto . th dport @open goto unheard
              meta nfproto ipv4 meta l4proto . th dport @open_ipv4 goto unheard
              ip daddr . meta l4proto . th dport @open_at goto unheard; }
             chain unheard { jump listened
              iifname != "lo" meta nfproto ipv4 meta l4proto . th dport @led meta mark set meta mark | %1$s accept
              tcp dport @held drop; }
             chain apart { type filter hook prerouting priority raw;
              iifname "%4$s" meta l4proto udp ct original zone set 7373; }
             chain again { type nat hook prerouting priority -110;
              iifname "%4$s" meta l4proto . th dport vmap @ways; }
             chain through { type filter hook forward priority -10;
              ct mark & %1$s == %1$s meta mark set meta mark | %2$s; }
             chain source { type nat hook postrouting priority 90;
              ct mark & %1$s == %1$s meta mark & %1$s == %1$s masquerade; }
            """.formatted(HAIRPIN_MARK, MarkRule.MARK, ACCEPT_IF_LISTENING, HairpinLink.DEVICE, CLEAR_HAIRPIN_MASK);

    /** A separate table, because the {@code inet} family does not support {@code dup}. */
    private static final String HAIRPIN_TABLE = """
            table ip %1$s {
             chain second { type filter hook input priority 301;
              meta mark & %2$s == %2$s %3$s drop; }
            }
            """.formatted(TABLE, HAIRPIN_MARK, HairpinLink.DUP_STATEMENT);

    /** Only a socket that is bound to a foreign address is transparent. */
    private static final String RETURN_PATH_CHAIN = """
             chain answers { type filter hook prerouting priority mangle;
              meta l4proto tcp socket transparent 1 meta mark set meta mark | %s; }
            """.formatted(LOCAL_MARK);

    private static final String PORT_TYPE = "inet_proto . inet_service";

    static final PortFirewall NONE = new PortFirewall(new TreeMap<>(), new TreeMap<>(), false);

    /** A published port. */
    record Port(Protocol protocol, int number) implements Comparable<Port> {

        private static final Comparator<Port> ORDER =
                Comparator.comparing(Port::protocol).thenComparingInt(Port::number);

        static Port of(IngressPort port) {
            return new Port(port.getProtocol() == Protocol.UDP ? Protocol.UDP : Protocol.TCP, port.getPublishedPort());
        }

        private String chain() {
            return "to_" + protocolName() + "_" + number;
        }

        private String protocolName() {
            return protocol == Protocol.UDP ? "udp" : "tcp";
        }

        @Override
        public int compareTo(Port other) {
            return ORDER.compare(this, other);
        }

        /** Returns the port in nftables syntax. */
        @Override
        public String toString() {
            return protocolName() + " . " + number;
        }
    }

    /**
     * The DNAT targets of a port, which are reached without the agent.
     *
     * @param addresses the addresses of tasks, or of nodes that forward the published port to their tasks
     * @param preservesClientAddress true if tasks see the client's address
     */
    record Forward(List<String> addresses, int port, boolean preservesClientAddress) {}

    /**
     * Derives the rules from the routes.
     *
     * @param mesh true if this node reaches the other nodes through the mesh
     * @param returnPath true if this host can route replies back to the agent
     */
    static PortFirewall of(RouteTable routes, String nodeId, boolean mesh, boolean returnPath, PortLocator locator)
            throws InterruptedException {
        SortedMap<Port, List<String>> open = new TreeMap<>();
        SortedMap<Port, Forward> forwards = new TreeMap<>();
        boolean preservesClientAddress = false;
        for (Route route : routes.services().values()) {
            for (IngressPort port : route.getPortsList()) {
                boolean allAddresses = PortScopes.coversIpv4(port.getOnlyAt()) && port.getPublishedPort() != DNS_PORT;
                List<String> addresses = allAddresses
                        ? Stream.of(port.getOnlyAt()).filter(PortScopes.ALL_IPV4::equals).toList()
                        : addresses(locator.hostAddresses(port.getOnlyAt()));
                if (allAddresses || !addresses.isEmpty()) {
                    open.put(Port.of(port), addresses);
                    findForward(routes, route, port, nodeId, mesh && allAddresses, locator)
                            .ifPresent(forward -> forwards.put(Port.of(port), forward));
                }
                preservesClientAddress |= keepsClientAddress(port);
            }
        }
        // Only an agent can terminate TLS, so the clients of domains are held and never forwarded.
        for (IngressPort port : locator.domainPorts(routes)) {
            List<String> addresses =
                    port.getOnlyAt().isEmpty() ? List.of() : addresses(locator.hostAddresses(port.getOnlyAt()));
            if (port.getOnlyAt().isEmpty() || !addresses.isEmpty()) {
                open.put(Port.of(port), addresses);
            }
        }
        return new PortFirewall(open, forwards, returnPath && preservesClientAddress);
    }

    private static boolean keepsClientAddress(IngressPort port) {
        return port.getClientAddressKept() && port.getProtocol() != Protocol.UDP;
    }

    /**
     * Falls back to the tasks on nodes whose agents are down, as when all agents restart concurrently, because their
     * kernels still forward.
     */
    private static Optional<Forward> findForward(RouteTable routes, Route route, IngressPort port, String nodeId,
            boolean mesh,
            PortLocator locator) throws InterruptedException {
        Optional<Forward> forward = findForward(routes, route.getTargetsList(), port, nodeId, mesh, locator);
        return forward.isPresent()
                ? forward
                : findForward(routes, route.getDisconnectedList(), port, nodeId, mesh, locator);
    }

    /**
     * Prefers this node's tasks, which do not change while its agent is down. Otherwise targets other nodes rather than
     * their tasks, because each node has the current list of its serving tasks.
     */
    private static Optional<Forward> findForward(RouteTable routes, List<RouteTarget> tasks, IngressPort port,
            String nodeId,
            boolean mesh, PortLocator locator) throws InterruptedException {
        List<InetAddress> localAddresses = new ArrayList<>();
        List<RouteTarget> localTasks = tasks.stream().filter(task -> task.getNodeId().equals(nodeId)).toList();
        // A rule has one port, so during an update that changes the target it covers the tasks of one revision.
        int targetPort = localTasks.isEmpty() ? port.getTargetPort() : TargetPortLookup.of(localTasks.getFirst(), port);
        for (RouteTarget task : localTasks) {
            if (TargetPortLookup.of(task, port) == targetPort) {
                locator.taskAddress(task.getTaskId(), port.toBuilder().setTargetPort(targetPort).build())
                        .map(InetSocketAddress::getAddress).ifPresent(localAddresses::add);
            }
        }
        // Packets to a loopback address cannot be forwarded.
        localAddresses.removeIf(InetAddress::isLoopbackAddress);
        if (!addresses(localAddresses).isEmpty()) {
            return Optional.of(new Forward(addresses(localAddresses), targetPort, keepsClientAddress(port)));
        }
        List<String> nodeAddresses =
                mesh && !port.getClientAddressKept() ? meshAddressesOf(routes, tasks, nodeId) : List.of();
        return nodeAddresses.isEmpty()
                ? Optional.empty()
                : Optional.of(new Forward(nodeAddresses, port.getPublishedPort(), false));
    }

    private static List<String> addresses(List<InetAddress> values) {
        return values.stream().filter(Inet4Address.class::isInstance).map(InetAddress::getHostAddress).toList();
    }

    /** Returns the mesh addresses of the other nodes that run one of the tasks. */
    private static List<String> meshAddressesOf(RouteTable routes, List<RouteTarget> tasks, String nodeId) {
        Optional<AddressRange> mesh = AddressRange.parse(routes.mesh().getSubnet());
        return mesh.isEmpty()
                ? List.of()
                : routes.mesh().getNodesList().stream()
                        .filter(node -> !node.getNodeId().equals(nodeId) && tasks.stream()
                                .anyMatch(target -> target.getNodeId().equals(node.getNodeId())))
                        .map(MeshNode::getNumber)
                        .map(mesh.get()::address)
                        .toList();
    }

    boolean isEmpty() {
        return equals(NONE);
    }

    /** Returns the rules for a host that cannot forward to tasks, where clients are held instead. */
    PortFirewall withoutForwards() {
        return new PortFirewall(open, new TreeMap<>(), returnPath);
    }

    String render() {
        return DELETE_TABLES + "table inet " + TABLE + " {\n"
                + forwards.entrySet().stream().map(forward -> chain(forward.getKey(), forward.getValue()))
                        .collect(Collectors.joining())
                + set("open", PORT_TYPE, open.entrySet().stream()
                        .filter(port -> port.getValue().isEmpty())
                        .map(port -> port.getKey().toString()))
                + set("open_ipv4", PORT_TYPE, open.entrySet().stream()
                        .filter(port -> port.getValue().contains(PortScopes.ALL_IPV4))
                        .map(port -> port.getKey().toString()))
                + set("open_at", "ipv4_addr . " + PORT_TYPE, open.entrySet().stream()
                        .filter(port -> !port.getValue().contains(PortScopes.ALL_IPV4))
                        .flatMap(port -> port.getValue().stream().map(address -> address + " . " + port.getKey())))
                + set("led", PORT_TYPE, forwards.keySet().stream().map(Port::toString))
                + set("held", "inet_service; flags timeout", open.keySet().stream()
                        .filter(port -> port.protocol != Protocol.UDP)
                        .map(port -> port.number + " timeout " + HOLD_TIMEOUT.toSeconds() + "s"))
                + " map ways { type " + PORT_TYPE + " : verdict;"
                + elements(forwards.keySet().stream().map(port -> port + " : goto " + port.chain()))
                + RULES + (returnPath ? RETURN_PATH_CHAIN : "") + "}\n" + (forwards.isEmpty() ? "" : HAIRPIN_TABLE);
    }

    private static String chain(Port port, Forward forward) {
        return " chain " + port.chain() + " { ct mark set ct mark | " + HAIRPIN_MARK
                + (forward.preservesClientAddress ? " meta mark set meta mark & " + CLEAR_HAIRPIN_MASK : "")
                + " meta l4proto " + port.protocolName() + " dnat ip to "
                + OverlayFirewall.roundRobin(forward.addresses) + " : " + forward.port
                + "; }\n";
    }

    private static String set(String protocolName, String type, Stream<String> elements) {
        return " set " + protocolName + " { type " + type + ";" + elements(elements);
    }

    private static String elements(Stream<String> values) {
        String joined = values.collect(Collectors.joining(", "));
        return (joined.isEmpty() ? "" : " elements = { " + joined + " };") + " }\n";
    }
}
