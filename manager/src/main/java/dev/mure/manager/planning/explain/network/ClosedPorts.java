package dev.mure.manager.planning.explain.network;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.v1.ClosedPort;
import dev.mure.v1.Domain;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds published ports that are unreachable, either on some nodes because another process holds the port there, or on
 * all nodes because no node has the port's bind address.
 */
public final class ClosedPorts {

    private static final int MAX_NAMES = 3;

    /** A node on which the port could not be opened, and the reason. */
    record NodeFailure(Node node, String reason) {}

    /**
     * An unreachable published port of a service.
     *
     * @param nodes the affected nodes; empty if no node has the port's bind address
     */
    record PortProblem(IngressPort port, List<NodeFailure> nodes) {

        /** Returns, for example, {@code port 8080 does not answer on n1: python3 (process 4711) has it}. */
        String describe() {
            if (nodes.isEmpty()) {
                return "port " + formatPort(port) + " does not answer: it is bound to " + port.getOnlyAt()
                        + ", which no ready node has";
            }
            return "port " + formatPort(port) + " does not answer on " + names(affectedNodes()) + ": "
                    + nodes.getFirst().reason;
        }

        Cause cause(Supplier<Advice> advice) {
            return new Cause(ProblemKind.PORT_TAKEN_BY_OTHERS, Urgency.URGENCY_BROKEN, describe(), advice)
                    .setAffectedNodes(affectedNodes());
        }

        private List<Node> affectedNodes() {
            return nodes.stream().map(NodeFailure::node).toList();
        }

        private List<String> details() {
            return nodes.size() == 1
                    ? List.of()
                    : nodes.stream().map(failure -> failure.node.getName() + ": " + failure.reason).toList();
        }
    }

    private ClosedPorts() {}

    static String formatPort(IngressPort port) {
        HostPort hostPort = HostPort.of(port);
        return hostPort.number() + (hostPort.protocol() == PortConfig.Protocol.UDP ? "/udp" : "");
    }

    static String names(List<Node> nodes) {
        return nodes.stream().limit(MAX_NAMES).map(Node::getName).collect(Collectors.joining(", "))
                + (nodes.size() > MAX_NAMES ? " and " + (nodes.size() - MAX_NAMES) + " more nodes" : "");
    }

    public static List<Cause> causes(ClusterState state, Service service) {
        return of(state, service).stream()
                .map(port -> port.cause(() -> new PortAdvice(state).forClosed(service, port)).addDetails(port::details))
                .toList();
    }

    static List<PortProblem> of(ClusterState state, Service service) {
        return service.getEndpoint().getPortsList()
                .stream()
                .map(port -> new PortProblem(port, failures(readyNodes(state), port)))
                .filter(closed -> !closed.nodes.isEmpty() || lacksAddress(state, closed.port))
                .toList();
    }

    /** Returns the ports that the service's domains need, and that some nodes cannot open. */
    static List<PortProblem> ofDomains(ClusterState state, Service service) {
        List<Domain> domains = service.getEndpoint().getDomainsList();
        if (domains.isEmpty()) {
            return List.of();
        }
        boolean usesTls = domains.stream().anyMatch(domain -> domain.getTls() != Domain.Tls.OFF);
        SortedMap<Integer, List<Node>> nodesByPort = new TreeMap<>();
        for (Node node : readyNodes(state)) {
            nodesByPort.computeIfAbsent(node.getDescription().getHttpPort(), _ -> new ArrayList<>()).add(node);
            if (usesTls) {
                nodesByPort.computeIfAbsent(node.getDescription().getHttpsPort(), _ -> new ArrayList<>()).add(node);
            }
        }
        return nodesByPort.entrySet().stream().map(entry -> {
            IngressPort port = IngressPort.newBuilder().setPublishedPort(entry.getKey()).build();
            return new PortProblem(port, failures(entry.getValue(), port));
        }).filter(closed -> !closed.nodes.isEmpty()).toList();
    }

    private static boolean lacksAddress(ClusterState state, IngressPort port) {
        if (port.getOnlyAt().isEmpty()) {
            return false;
        }
        List<Node> ready = readyNodes(state);
        return !ready.isEmpty() && ready.stream()
                .allMatch(node -> node.getDescription().getMissingPortAddressesList().contains(port.getOnlyAt()));
    }

    private static List<Node> readyNodes(ClusterState state) {
        return state.nodes().stream().filter(node -> node.getState() == NodeState.NODE_STATE_READY).toList();
    }

    private static List<NodeFailure> failures(List<Node> ready, IngressPort port) {
        List<Node> closed = ready.stream().filter(node -> findClosed(node, port).isPresent()).toList();
        if (closed.isEmpty()) {
            return List.of();
        }
        // If several agents share a host, the first one binds the port and serves it for all of them.
        Map<String, List<Node>> nodesByHost = ready.stream().collect(Collectors.groupingBy(ClosedPorts::host));
        return closed.stream()
                .filter(node -> host(node).isEmpty()
                        || !isServedByHost(nodesByHost.getOrDefault(host(node), List.of()), port))
                .map(node -> new NodeFailure(node, reason(findClosed(node, port).orElseThrow())))
                .sorted(Comparator.comparing(failure -> failure.node.getName()))
                .toList();
    }

    /**
     * True if the agents of one host together serve the port. A UDP port is bound per address, so each agent may hold
     * only some of the addresses.
     */
    private static boolean isServedByHost(List<Node> agents, IngressPort port) {
        List<ClosedPort> closed = agents.stream().flatMap(node -> findClosed(node, port).stream()).toList();
        List<ClosedPort> partlyClosed = closed.stream().filter(entry -> entry.getAddressesCount() > 0).toList();
        return closed.size() < agents.size()
                || (!partlyClosed.isEmpty() && partlyClosed.getFirst().getAddressesList().stream()
                        .noneMatch(address -> partlyClosed.stream()
                                .allMatch(entry -> entry.getAddressesList().contains(address))));
    }

    private static String reason(ClosedPort closed) {
        return closed.getReason() + (closed.getAddressesCount() == 1 ? " at " + closed.getAddresses(0) : "");
    }

    private static Optional<ClosedPort> findClosed(Node node, IngressPort port) {
        return node.getDescription().getClosedPortsList().stream().filter(closed -> matches(closed, port)).findFirst();
    }

    /** Returns the node's traffic address without the port; empty if the node has none. */
    private static String host(Node node) {
        String address = node.getDescription().getTrafficAddress();
        return address.substring(0, Math.max(0, address.lastIndexOf(':')));
    }

    private static boolean matches(ClosedPort closed, IngressPort port) {
        return new HostPort(closed.getProtocol(), closed.getNumber()).equals(HostPort.of(port));
    }

    /** Describes all unreachable ports of a service in one line; empty if there are none. */
    public static String describe(ClusterState state, Service service) {
        return Stream.concat(of(state, service).stream(), ofDomains(state, service).stream())
                .map(PortProblem::describe).collect(Collectors.joining("; "));
    }
}
