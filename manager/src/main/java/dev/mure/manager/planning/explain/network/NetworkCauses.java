package dev.mure.manager.planning.explain.network;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.node.MeshNodes;
import dev.mure.manager.planning.node.SessionContinuity;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.NodeAddress;
import dev.mure.node.firewall.ChainName;
import dev.mure.node.firewall.ForwardChains;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Node;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds and describes the network faults among the conditions that agents report, with one cause for all its nodes. */
public final class NetworkCauses {

    /** After an outage, an agent needs a handshake and another check before it withdraws its report. */
    private static final long SETTLE_MILLIS = 30_000;
    private static final int MAX_NAMES = 6;
    private static final Comparator<Node> BY_NAME = Comparator.comparing(Node::getName).thenComparing(Node::getId);

    /** A node and the peers that it does not reach. */
    private record BrokenLinks(Node node, List<Node> peers) {}

    private final ClusterState state;
    private final long nowMillis;

    public NetworkCauses(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
    }

    public List<Cause> find() {
        List<Node> reporters = state.nodes().stream()
                .filter(node -> node.getDescription().getConditionsCount() > 0 && isConnected(node))
                .sorted(BY_NAME)
                .toList();
        List<Node> flushed = new ArrayList<>();
        List<Node> noOutbound = new ArrayList<>();
        List<Cause> ofOneNode = new ArrayList<>();
        Map<ChainName, List<Node>> dropping = new LinkedHashMap<>();
        for (Node node : reporters) {
            for (HostCondition condition : node.getDescription().getConditionsList()) {
                if (condition.hasEngineRulesMissing()) {
                    flushed.add(node);
                } else if (condition.hasNetworkSetupFails()) {
                    ofOneNode.add(setupFails(node, condition.getNetworkSetupFails().getError()));
                } else if (condition.hasFullConntrackTable()) {
                    ofOneNode.add(conntrackFull(node, condition.getFullConntrackTable().getMaxEntries()));
                } else if (condition.getDroppingChain().getOutbound()) {
                    noOutbound.add(node);
                } else if (condition.hasDroppingChain()) {
                    HostCondition.DroppingChain chain = condition.getDroppingChain();
                    dropping.computeIfAbsent(new ChainName(chain.getFamily(), chain.getTable(), chain.getName()),
                            _ -> new ArrayList<>()).add(node);
                }
            }
        }
        List<Cause> faults = new ArrayList<>(ofOneNode);
        Map<Node, Set<Node>> links = brokenLinks(reporters);
        Map<Node, Set<Node>> tunnels = brokenTunnels(reporters);
        Set<Node> mixed = removeLinksBetweenFamilies(List.of(links, tunnels));
        if (!mixed.isEmpty()) {
            faults.add(familiesDiffer(mixed));
        }
        if (!tunnels.isEmpty()) {
            faults.add(tcpBlocked(tunnels));
        }
        if (!links.isEmpty()) {
            List<Node> nodes = List.copyOf(links.keySet());
            faults.add(udpBlocked(nodes, groupByNode(links)));
        }
        if (!flushed.isEmpty()) {
            faults.add(engineRulesMissing(flushed));
        }
        dropping.forEach((chain, nodes) -> faults.add(forwardingBlocked(nodes, chain)));
        if (!noOutbound.isEmpty()) {
            faults.add(new Cause(ProblemKind.FORWARDING_BLOCKED, Urgency.URGENCY_BROKEN,
                    "on " + names(noOutbound) + ", " + ForwardChains.OUTBOUND_FAULT,
                    () -> new Advice("on " + names(noOutbound) + ", reset the policy", ForwardChains.OUTBOUND_REPAIR))
                    .setKey(ProblemKind.FORWARDING_BLOCKED.code() + "/outbound"));
        }
        return faults;
    }

    /** An agent replaces its session to report a change, which must not interrupt a finding. */
    private boolean isConnected(Node node) {
        return SessionContinuity.isConnected(node, nowMillis);
    }

    /** Returns each broken link under both of its nodes. */
    private Map<Node, Set<Node>> brokenLinks(List<Node> reporters) {
        Map<Node, Set<Node>> links = new TreeMap<>(BY_NAME);
        for (Node node : reporters) {
            for (String peerId : unreachableFrom(node)) {
                Optional<Node> peer = state.node(peerId).filter(this::isConnected).filter(MeshNodes::isMember);
                if (peer.isPresent() && isConfirmed(node, peer.get())) {
                    links.computeIfAbsent(node, _ -> new TreeSet<>(BY_NAME)).add(peer.get());
                    links.computeIfAbsent(peer.get(), _ -> new TreeSet<>(BY_NAME)).add(node);
                }
            }
        }
        return links;
    }

    /** Returns the nodes whose tunnel port is unreachable, each with the nodes that report it. */
    private Map<Node, Set<Node>> brokenTunnels(List<Node> reporters) {
        Map<Node, Set<Node>> tunnels = new TreeMap<>(BY_NAME);
        for (Node node : reporters) {
            for (HostCondition condition : node.getDescription().getConditionsList()) {
                for (String peerId : condition.getUnreachableTunnels().getNodeIdsList()) {
                    state.node(peerId).filter(peer -> isConnected(peer) && haveSettled(node, peer))
                            .ifPresent(peer -> tunnels.computeIfAbsent(peer, _ -> new TreeSet<>(BY_NAME)).add(node));
                }
            }
        }
        return tunnels;
    }

    /** Removes the links between an IPv4 and an IPv6 address, and returns their nodes. */
    private static Set<Node> removeLinksBetweenFamilies(List<Map<Node, Set<Node>>> linksByProtocol) {
        Set<Node> mixed = new TreeSet<>(BY_NAME);
        for (Map<Node, Set<Node>> links : linksByProtocol) {
            links.forEach((node, peers) -> {
                for (Node peer : List.copyOf(peers)) {
                    if (!family(node).isEmpty() && !family(peer).isEmpty() && !family(node).equals(family(peer))) {
                        peers.remove(peer);
                        mixed.addAll(List.of(node, peer));
                    }
                }
            });
            links.values().removeIf(Set::isEmpty);
        }
        return mixed;
    }

    /** Returns an empty string for a node that advertises a name. */
    private static String family(Node node) {
        return NodeAddress.parse(node.getDescription().getTrafficAddress()).map(NodeAddress::host)
                .filter(NodeAddress::isIp).map(host -> host.contains(":") ? "IPv6" : "IPv4").orElse("");
    }

    /** A one-sided report counts too, after a while: the peer may be idle. */
    private boolean isConfirmed(Node reporter, Node peer) {
        return unreachableFrom(peer).contains(reporter.getId()) || haveSettled(reporter, peer);
    }

    private boolean haveSettled(Node reporter, Node peer) {
        long sinceMillis = Math.max(SessionContinuity.connectedSinceMillis(reporter),
                SessionContinuity.connectedSinceMillis(peer));
        return nowMillis - sinceMillis >= SETTLE_MILLIS;
    }

    private static List<String> unreachableFrom(Node node) {
        return node.getDescription().getConditionsList().stream()
                .flatMap(condition -> condition.getUnreachablePeers().getNodeIdsList().stream())
                .toList();
    }

    /** Lists each link once, under the node with more broken links, whose firewall is the likely cause. */
    private static List<BrokenLinks> groupByNode(Map<Node, Set<Node>> links) {
        List<Map.Entry<Node, Set<Node>>> worstFirst = new ArrayList<>(links.entrySet());
        worstFirst.sort(Collections.reverseOrder(Comparator.comparingInt(entry -> entry.getValue().size())));
        Set<Node> listed = new TreeSet<>(BY_NAME);
        List<BrokenLinks> groups = new ArrayList<>();
        for (Map.Entry<Node, Set<Node>> entry : worstFirst) {
            List<Node> peers = entry.getValue().stream().filter(peer -> !listed.contains(peer)).toList();
            if (!peers.isEmpty()) {
                groups.add(new BrokenLinks(entry.getKey(), peers));
            }
            listed.add(entry.getKey());
        }
        return groups;
    }

    /** Nodes do not reach each other over WireGuard. */
    private static Cause udpBlocked(List<Node> nodes, List<BrokenLinks> links) {
        String where = links.size() == 1
                ? "between " + links.getFirst().node().getName() + " and " + names(links.getFirst().peers())
                : "among " + names(nodes);
        return new Cause(ProblemKind.UDP_BLOCKED, Urgency.URGENCY_BROKEN,
                ports(nodes, "udp") + " is blocked " + where + ": their tasks can't reach each other",
                () -> new Advice("open " + ports(nodes, "udp")
                        + " between these nodes, in their firewalls and in your provider's; the manual has rules."
                        + " After a clock was set back, the link recovers by itself within four minutes",
                        "mure help security"))
                .addDetails(() -> links.stream()
                        .map(link -> "no WireGuard handshake between " + withAddress(link.node()) + " and "
                                + join(link.peers().stream().map(NetworkCauses::withAddress).toList()))
                        .toList());
    }

    private static Cause tcpBlocked(Map<Node, Set<Node>> tunnels) {
        List<Node> nodes = List.copyOf(tunnels.keySet());
        List<Node> reporters = tunnels.values().stream().flatMap(Set::stream).distinct().sorted(BY_NAME).toList();
        return new Cause(ProblemKind.TCP_BLOCKED, Urgency.URGENCY_BROKEN,
                ports(nodes, "tcp") + " of " + names(nodes) + " can't be reached from " + names(reporters)
                        + ": forwarded requests and transfers of volumes fail",
                () -> new Advice("check the addresses, and open " + ports(nodes, "tcp")
                        + " in these nodes' firewalls and in your provider's; a node without open ports needs a VPN",
                        "mure help security"))
                .addDetails(() -> tunnels.entrySet().stream().map(tunnel -> "no connection from "
                        + names(List.copyOf(tunnel.getValue())) + " to " + withAddress(tunnel.getKey())).toList());
    }

    private static Cause familiesDiffer(Set<Node> nodes) {
        String groups = Stream.of("IPv6", "IPv4")
                .map(name -> names(nodes.stream().filter(node -> family(node).equals(name)).toList()) + " (" + name
                        + ")")
                .collect(Collectors.joining(" and "));
        return new Cause(ProblemKind.ADDRESS_FAMILIES_DIFFER, Urgency.URGENCY_BROKEN,
                groups + " can't reach each other: their address families differ",
                () -> new Advice("have all nodes advertise addresses of one family, with a VPN if necessary; if the"
                        + " machines have both families, check their firewalls", "mure help install"));
    }

    private static Cause engineRulesMissing(List<Node> nodes) {
        String detail = "the usual cause is 'systemctl restart nftables', or 'flush ruleset' in its configuration";
        return new Cause(ProblemKind.ENGINE_RULES_MISSING, Urgency.URGENCY_BROKEN,
                "the container engine's firewall rules were flushed on " + names(nodes)
                        + ": tasks there can't connect to the outside, and new ones may fail",
                () -> restartEngine(names(nodes)))
                .addDetails(() -> List.of(detail));
    }

    private static Cause setupFails(Node node, String error) {
        return new Cause(ProblemKind.NETWORK_SETUP_FAILS, Urgency.URGENCY_BROKEN,
                "the agent of " + node.getName() + " can't set up its networks or published ports: " + error,
                () -> new Advice("on " + node.getName() + ", remove the cause; the agent keeps trying", "mure doctor"))
                .setKey(ProblemKind.NETWORK_SETUP_FAILS.code() + '/' + node.getId());
    }

    private static Cause conntrackFull(Node node, long maxEntries) {
        return new Cause(ProblemKind.CONNTRACK_FULL, Urgency.URGENCY_BROKEN,
                "the kernel's table of " + maxEntries + " connections is nearly full on " + node.getName()
                        + ": beyond that, it drops new connections",
                () -> new Advice("on " + node.getName() + ", enlarge the table, and save the setting in /etc/sysctl.d",
                        "sysctl -w net.netfilter.nf_conntrack_max=" + 2 * maxEntries))
                .setKey(ProblemKind.CONNTRACK_FULL.code() + '/' + node.getId());
    }

    /** A foreign forward chain drops the traffic of overlay networks. */
    private static Cause forwardingBlocked(List<Node> nodes, ChainName chain) {
        String step = "on " + names(nodes) + ", accept Mure's interfaces; 'mure help security' has the permanent rules";
        return new Cause(ProblemKind.FORWARDING_BLOCKED, Urgency.URGENCY_BROKEN,
                "the firewall chain '" + chain + "' on " + names(nodes) + " drops the traffic of networks",
                () -> new Advice(step, chain.acceptCommand()))
                .setKey(ProblemKind.FORWARDING_BLOCKED.code() + '/' + chain);
    }

    public static Advice restartEngine(String nodeNames) {
        return new Advice("on " + nodeNames + ", restart the engine to restore its firewall rules; that restarts its"
                + " containers too, so take one node at a time", "systemctl restart docker");
    }

    private static String ports(List<Node> nodes, String protocol) {
        return join(nodes.stream()
                .flatMap(node -> NodeAddress.parse(node.getDescription().getTrafficAddress()).stream())
                .map(address -> address.port() + "/" + protocol)
                .distinct()
                .toList());
    }

    private static String withAddress(Node node) {
        return node.getName() + " (" + node.getDescription().getTrafficAddress() + ")";
    }

    static String names(List<Node> nodes) {
        return join(nodes.stream().map(Node::getName).toList());
    }

    private static String join(Collection<String> values) {
        String shown = values.stream().limit(MAX_NAMES).collect(Collectors.joining(", "));
        return values.size() > MAX_NAMES ? shown + " and " + (values.size() - MAX_NAMES) + " more" : shown;
    }
}
