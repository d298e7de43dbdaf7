package dev.mure.agent.network;

import dev.mure.agent.routes.RouteTable;
import dev.mure.node.AddressRange;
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
 * @param open the published ports, each with the addresses to which it is restricted; none for all
 * @param forwards the DNAT targets of those ports that have any
 * @param returnPath true if replies to client addresses that the agent used as its source are routed back to the agent
 */
record PortFirewall(SortedMap<Port, List<String>> open, SortedMap<Port, Way> ways, boolean answers) {

    static final String TABLE = "mure_ports";

    /** Packets with this mark are delivered locally, regardless of their destination address. */
    static final String OWN_MARK = "0x4000000";

    /**
     * Marks packets that arrive a second time, to be forwarded to a task and masqueraded. Their connections carry the
     * mark too, because other software may use the same packet mark.
     */
    private static final String MARK = "0x8000000";
    private static final String ALL_BUT_MARK = "0xf7ffffff";

    private static final Duration HOLD = Duration.ofSeconds(60);

    /** The port on which agents serve DNS. */
    private static final int NAMES = 53;

    private static final String LISTENED = "socket transparent 0 accept";

    /** Deletes the tables, whether or not they exist. */
    static final String NO_TABLES = """
            table inet %1$s
            delete table inet %1$s
            table ip %1$s
            delete table ip %1$s
            """.formatted(TABLE);

    /** Makes the kernel forward new connections even though a process is listening. */
    static final String PAST_LISTENERS = "flush chain inet " + TABLE + " listened\n";
    /** Reverts {@link #BYPASS_LISTENERS}. */
    static final String BEHIND_LISTENERS = "add rule inet " + TABLE + " listened " + LISTENED + "\n";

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
            """.formatted(MARK, MarkRule.MARK, LISTENED, HairpinLink.DEVICE, ALL_BUT_MARK);

    /** A separate table, because the {@code inet} family does not support {@code dup}. */
    private static final String SECOND = """
            table ip %1$s {
             chain second { type filter hook input priority 301;
              meta mark & %2$s == %2$s %3$s drop; }
            }
            """.formatted(TABLE, MARK, HairpinLink.SEND);

    /** Only a socket that is bound to a foreign address is transparent. */
    private static final String ANSWERS = """
             chain answers { type filter hook prerouting priority mangle;
              meta l4proto tcp socket transparent 1 meta mark set meta mark | %s; }
            """.formatted(OWN_MARK);

    private static final String PORT = "inet_proto . inet_service";

    static final PortFirewall NONE = new PortFirewall(new TreeMap<>(), new TreeMap<>(), false);

    /** A published port. */
    record Port(Protocol protocol, int number) implements Comparable<Port> {

        private static final Comparator<Port> ORDER =
                Comparator.comparing(Port::protocol).thenComparingInt(Port::number);

        static Port of(IngressPort port) {
            return new Port(port.getProtocol() == Protocol.UDP ? Protocol.UDP : Protocol.TCP, port.getPublishedPort());
        }

        private String chain() {
            return "to_" + name() + "_" + number;
        }

        private String name() {
            return protocol == Protocol.UDP ? "udp" : "tcp";
        }

        @Override
        public int compareTo(Port other) {
            return ORDER.compare(this, other);
        }

        /** Returns the port in nftables syntax. */
        @Override
        public String toString() {
            return name() + " . " + number;
        }
    }

    /**
     * The DNAT targets of a port, which are reached without the agent.
     *
     * @param addresses the addresses of tasks, or of nodes that forward the published port to their tasks
     * @param preservesClientAddress true if tasks see the client's address
     */
    record Way(List<String> addresses, int port, boolean callersSeen) {}

    /**
     * Derives the rules from the routes.
     *
     * @param mesh true if this node reaches the other nodes through the mesh
     * @param returnPath true if this host can route replies back to the agent
     */
    static PortFirewall of(RouteTable routes, String nodeId, boolean mesh, boolean answers, PortLocator places)
            throws InterruptedException {
        SortedMap<Port, List<String>> open = new TreeMap<>();
        SortedMap<Port, Way> ways = new TreeMap<>();
        boolean callersSeen = false;
        for (Route route : routes.services().values()) {
            for (IngressPort port : route.getPortsList()) {
                boolean everywhere = port.getOnlyAt().isEmpty() && port.getPublishedPort() != NAMES;
                List<String> addresses = everywhere ? List.of() : addresses(places.ownAddresses(port.getOnlyAt()));
                if (everywhere || !addresses.isEmpty()) {
                    open.put(Port.of(port), addresses);
                    way(routes, route, port, nodeId, mesh && everywhere, places)
                            .ifPresent(way -> ways.put(Port.of(port), way));
                }
                callersSeen |= isCallerSeen(port);
            }
        }
        return new PortFirewall(open, ways, answers && callersSeen);
    }

    private static boolean isCallerSeen(IngressPort port) {
        return port.getClientAddressKept() && port.getProtocol() != Protocol.UDP;
    }

    /**
     * Falls back to the tasks on nodes whose agents are down, as when all agents restart concurrently, because their
     * kernels still forward.
     */
    private static Optional<Way> way(RouteTable routes, Route route, IngressPort port, String nodeId, boolean mesh,
            PortLocator places) throws InterruptedException {
        Optional<Way> way = way(routes, route.getTargetsList(), port, nodeId, mesh, places);
        return way.isPresent() ? way : way(routes, route.getAwayList(), port, nodeId, mesh, places);
    }

    /**
     * Prefers this node's tasks, which do not change while its agent is down. Otherwise targets other nodes rather than
     * their tasks, because each node has the current list of its serving tasks.
     */
    private static Optional<Way> way(RouteTable routes, List<RouteTarget> tasks, IngressPort port, String nodeId,
            boolean mesh, PortLocator places) throws InterruptedException {
        List<InetAddress> own = new ArrayList<>();
        for (RouteTarget task : tasks) {
            if (task.getNodeId().equals(nodeId)) {
                places.of(task.getTaskId(), port).map(InetSocketAddress::getAddress).ifPresent(own::add);
            }
        }
        // Packets to a loopback address cannot be forwarded.
        own.removeIf(InetAddress::isLoopbackAddress);
        if (!addresses(own).isEmpty()) {
            return Optional.of(new Way(addresses(own), port.getTargetPort(), isCallerSeen(port)));
        }
        List<String> others = mesh && !port.getClientAddressKept() ? nodes(routes, tasks, nodeId) : List.of();
        return others.isEmpty()
                ? Optional.empty()
                : Optional.of(new Way(others, port.getPublishedPort(), false));
    }

    private static List<String> addresses(List<InetAddress> all) {
        return all.stream().filter(Inet4Address.class::isInstance).map(InetAddress::getHostAddress).toList();
    }

    /** Returns the mesh addresses of the other nodes that run one of the tasks. */
    private static List<String> nodes(RouteTable routes, List<RouteTarget> tasks, String nodeId) {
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

    boolean isNothing() {
        return equals(NONE);
    }

    /** Returns the rules for a host that cannot forward to tasks, where clients are held instead. */
    PortFirewall withoutWays() {
        return new PortFirewall(open, new TreeMap<>(), answers);
    }

    String text() {
        return NO_TABLES + "table inet " + TABLE + " {\n"
                + ways.entrySet().stream().map(way -> chain(way.getKey(), way.getValue())).collect(Collectors.joining())
                + set("open", PORT, open.entrySet().stream()
                        .filter(port -> port.getValue().isEmpty())
                        .map(port -> port.getKey().toString()))
                + set("open_at", "ipv4_addr . " + PORT, open.entrySet().stream()
                        .flatMap(port -> port.getValue().stream().map(address -> address + " . " + port.getKey())))
                + set("led", PORT, ways.keySet().stream().map(Port::toString))
                + set("held", "inet_service; flags timeout", open.keySet().stream()
                        .filter(port -> port.protocol != Protocol.UDP)
                        .map(port -> port.number + " timeout " + HOLD.toSeconds() + "s"))
                + " map ways { type " + PORT + " : verdict;"
                + elements(ways.keySet().stream().map(port -> port + " : goto " + port.chain()))
                + RULES + (answers ? ANSWERS : "") + "}\n" + (ways.isEmpty() ? "" : SECOND);
    }

    private static String chain(Port port, Way way) {
        return " chain " + port.chain() + " { ct mark set ct mark | " + MARK
                + (way.callersSeen ? " meta mark set meta mark & " + ALL_BUT_MARK : "")
                + " meta l4proto " + port.name() + " dnat ip to " + OverlayFirewall.turns(way.addresses) + " : " + way.port
                + "; }\n";
    }

    private static String set(String name, String type, Stream<String> elements) {
        return " set " + name + " { type " + type + ";" + elements(elements);
    }

    private static String elements(Stream<String> all) {
        String joined = all.collect(Collectors.joining(", "));
        return (joined.isEmpty() ? "" : " elements = { " + joined + " };") + " }\n";
    }
}
