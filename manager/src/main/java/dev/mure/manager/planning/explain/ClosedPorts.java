package dev.mure.manager.planning.explain;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.v1.ClosedPort;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Service;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Finds published ports that are unreachable, either on some nodes because another process holds the port there, or on
 * all nodes because no node has the port's bind address.
 */
public final class ClosedPorts {

    private static final int MOST_NAMES = 3;

    /** A node on which the port could not be opened, and the reason. */
    record At(Node node, String reason) {}

    /**
     * An unreachable published port of a service.
     *
     * @param nodes the affected nodes; empty if no node has the port's bind address
     */
    record Closed(IngressPort port, List<At> nodes) {

        /** Returns, for example, {@code port 8080 does not answer on n1: python3 (process 4711) has it}. */
        String words() {
            if (nodes.isEmpty()) {
                return "port " + number(port) + " does not answer: it is bound to " + port.getOnlyAt()
                        + ", which no ready node has";
            }
            List<String> names = nodes.stream().limit(MOST_NAMES).map(at -> at.node.getName()).toList();
            return "port " + number(port) + " does not answer on " + String.join(", ", names)
                    + (nodes.size() > MOST_NAMES ? " and " + (nodes.size() - MOST_NAMES) + " more nodes" : "")
                    + ": " + nodes.getFirst().reason;
        }
    }

    private ClosedPorts() {}

    static String number(IngressPort port) {
        HostPort onNodes = HostPort.of(port);
        return onNodes.number() + (onNodes.protocol() == PortConfig.Protocol.UDP ? "/udp" : "");
    }

    static List<Closed> of(ClusterState state, Service service) {
        return service.getEndpoint().getPortsList()
                .stream()
                .map(port -> new Closed(port, nodes(state, port)))
                .filter(closed -> !closed.nodes.isEmpty() || lacksAddress(state, closed.port))
                .toList();
    }

    private static boolean lacksAddress(ClusterState state, IngressPort port) {
        if (port.getOnlyAt().isEmpty()) {
            return false;
        }
        List<Node> ready = ready(state);
        return !ready.isEmpty() && ready.stream()
                .allMatch(node -> node.getDescription().getMissingPortAddressesList().contains(port.getOnlyAt()));
    }

    private static List<Node> ready(ClusterState state) {
        return state.nodes().stream().filter(node -> node.getState() == NodeState.NODE_STATE_READY).toList();
    }

    private static List<At> nodes(ClusterState state, IngressPort port) {
        List<Node> ready = ready(state);
        List<Node> closed = ready.stream().filter(node -> closed(node, port).isPresent()).toList();
        if (closed.isEmpty()) {
            return List.of();
        }
        // If several agents share a host, the first one binds the port and serves it for all of them.
        Map<String, List<Node>> machines = ready.stream().collect(Collectors.groupingBy(ClosedPorts::machine));
        return closed.stream()
                .filter(node -> machine(node).isEmpty()
                        || !answers(machines.getOrDefault(machine(node), List.of()), port))
                .map(node -> new At(node, reason(closed(node, port).orElseThrow())))
                .sorted(Comparator.comparing(at -> at.node.getName()))
                .toList();
    }

    /**
     * True if the agents of one host together serve the port. A UDP port is bound per address, so each agent may hold
     * only some of the addresses.
     */
    private static boolean answers(List<Node> agents, IngressPort port) {
        List<ClosedPort> closed = agents.stream().flatMap(node -> closed(node, port).stream()).toList();
        List<ClosedPort> partly = closed.stream().filter(one -> one.getAddressesCount() > 0).toList();
        return closed.size() < agents.size() || (!partly.isEmpty() && partly.getFirst().getAddressesList().stream()
                .noneMatch(address -> partly.stream().allMatch(one -> one.getAddressesList().contains(address))));
    }

    private static String reason(ClosedPort closed) {
        return closed.getReason() + (closed.getAddressesCount() == 1 ? " at " + closed.getAddresses(0) : "");
    }

    private static Optional<ClosedPort> closed(Node node, IngressPort port) {
        return node.getDescription().getClosedPortsList().stream().filter(closed -> isOf(closed, port)).findFirst();
    }

    /** Returns the node's traffic address without the port; empty if the node has none. */
    private static String machine(Node node) {
        String address = node.getDescription().getTrafficAddress();
        return address.substring(0, Math.max(0, address.lastIndexOf(':')));
    }

    private static boolean isOf(ClosedPort closed, IngressPort port) {
        return new HostPort(closed.getProtocol(), closed.getNumber()).equals(HostPort.of(port));
    }

    /** Describes all unreachable ports of a service in one line; empty if there are none. */
    public static String words(ClusterState state, Service service) {
        return of(state, service).stream().map(Closed::words).collect(Collectors.joining("; "));
    }
}
