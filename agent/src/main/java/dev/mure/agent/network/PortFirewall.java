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
 * The node's nftables rules for published ports. Nearly all of them are for the time in which no agent takes what comes there.
 *
 * @param open
 *            the ports
 * @param ways
 *            where the kernel brings what comes to them; has some of them
 * @param answers
 *            whether answers to clients' addresses come to the agent if it called from there
 */
record PortFirewall(SortedMap<Port, List<String>> open, SortedMap<Port, Way> ways, boolean answers) {

    static final String TABLE = "mure_ports";

    /** Packets with this mark are for this machine, whatever their address. */
    static final String OWN_MARK = "0x4000000";

    /**
     * Packets with it come a second time, to be brought to a task, and are to seem to come from this machine. Their connections have it too: others
     * may use it for something else.
     */
    private static final String MARK = "0x8000000";
    private static final String ALL_BUT_MARK = "0xf7ffffff";

    private static final Duration HOLD = Duration.ofSeconds(60);

    /** Agents answer there who asks for names. */
    private static final int NAMES = 53;

    private static final String LISTENED = "socket transparent 0 accept";

    /** Takes them away, also if there are none. */
    static final String NO_TABLES = """
            table inet %1$s
            delete table inet %1$s
            table ip %1$s
            delete table ip %1$s
            """.formatted(TABLE);

    /** Has the kernel take what comes although somebody listens. */
    static final String PAST_LISTENERS = "flush chain inet " + TABLE + " listened\n";
    /** Ends that. */
    static final String BEHIND_LISTENERS = "add rule inet " + TABLE + " listened " + LISTENED + "\n";

    /**
     * Without an agent nobody has a socket for these ports. `arrived` comes after the node's own firewall, so that it decides who gets that far, and
     * `second` sends that through the {@link HairpinLink} to `again`. What programs of the node send themselves is tracked by then, and waits.
     * <p>
     * `apart`: datagrams that the agent answered are no obstacle for those that follow from the same client. `through`: Docker drops what it does not
     * know, also of connections that are open while there is an agent again.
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

    /** Tables for IPv4 and IPv6 together can't do this. */
    private static final String SECOND = """
            table ip %1$s {
             chain second { type filter hook input priority 301;
              meta mark & %2$s == %2$s %3$s drop; }
            }
            """.formatted(TABLE, MARK, HairpinLink.SEND);

    /** Only a socket that has somebody else's address is transparent. */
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

        /** As the rules name it. */
        @Override
        public String toString() {
            return name() + " . " + number;
        }
    }

    /**
     * To tasks that are called without the agent.
     *
     * @param addresses
     *            theirs, or those of nodes that bring there what comes to the published port
     * @param callersSeen
     *            whether programs see who calls
     */
    record Way(List<String> addresses, int port, boolean callersSeen) {}

    /**
     * What follows from the routes.
     *
     * @param mesh
     *            whether this node reaches the others in it
     * @param answers
     *            whether they can be brought to the agent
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

    /** Where all nodes are away, as when agents start again side by side, their kernels still take what comes. */
    private static Optional<Way> way(RouteTable routes, Route route, IngressPort port, String nodeId, boolean mesh,
            PortLocator places) throws InterruptedException {
        Optional<Way> way = way(routes, route.getTargetsList(), port, nodeId, mesh, places);
        return way.isPresent() ? way : way(routes, route.getAwayList(), port, nodeId, mesh, places);
    }

    /** Other nodes know best which of their tasks serve by then; those of this one stay as they are without its agent. */
    private static Optional<Way> way(RouteTable routes, List<RouteTarget> tasks, IngressPort port, String nodeId,
            boolean mesh, PortLocator places) throws InterruptedException {
        List<InetAddress> own = new ArrayList<>();
        for (RouteTarget task : tasks) {
            if (task.getNodeId().equals(nodeId)) {
                places.of(task.getTaskId(), port).map(InetSocketAddress::getAddress).ifPresent(own::add);
            }
        }
        // Packets to a loopback address don't leave the machine.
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

    /** Those that have one of these tasks, in the mesh. */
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

    /** Of a machine that can't bring anything to tasks: clients wait. */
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
