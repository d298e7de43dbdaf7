package dev.mure.manager.planning.explain.network;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.planning.node.ReservedPorts;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Node;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Builds advice for port conflicts, with a command that publishes a free port. */
public final class PortAdvice {

    private final ClusterState state;

    public PortAdvice(ClusterState state) {
        this.state = state;
    }

    /** Advises on a published port that another process holds, or whose bind address no node has. */
    Advice forClosed(Service service, ClosedPorts.PortProblem closed) {
        if (closed.nodes().isEmpty()) {
            IngressPort port = closed.port();
            return new Advice("give a node " + port.getOnlyAt() + ", or bind the port to an address that a node has",
                    publishCommand(port, port.toBuilder().setOnlyAt("ADDRESS").build(), service.getName()));
        }
        return new Advice(
                "stop that process on " + closed.nodes().getFirst().node().getName() + ", or publish another port",
                publishCommand(closed.port(),
                        closed.port().toBuilder().setPublishedPort(nextFreePort(closed.port())).build(),
                        service.getName()));
    }

    /** Returns the command that moves a host-mode port to the next number. */
    public String moveCommand(PortConfig port, String service) {
        return publishCommand(port, nextFreePort(port, List.of()), service);
    }

    /**
     * Advises on a task that is unschedulable because of a host port. A service that conflicts with itself starts
     * first, or has more tasks than nodes; a service that conflicts with another one should use the next free port.
     */
    public Advice forUnschedulable(Service service, Task task, List<RejectedNode> suitable) {
        List<RejectedNode> taken =
                suitable.stream().filter(node -> node.failure() == PlacementFailure.HOST_PORT).toList();
        if (isHeldByOldTask(task, taken)) {
            return Advice.useAutoOrder(state, service, "the port");
        }
        boolean heldByOwnTasks = taken.stream()
                .flatMap(rejected -> state.tasksOnNode(rejected.node().getId()).stream())
                .filter(other -> TaskStates.occupiesNode(other) && sharePort(other, task))
                .allMatch(holder -> holder.getServiceId().equals(service.getId()));
        if (heldByOwnTasks && service.hasReplicated()) {
            return new Advice("add a node, or run no more tasks than nodes: only one task per node can use the port",
                    "mure service scale " + service.getName() + '=' + taken.size());
        }
        return ExpandedSpec.of(state, task).getPortsList()
                .stream()
                .filter(port -> suitable.stream().anyMatch(node -> isHeld(port, port.getPublishedPort(), node.node())))
                .findFirst()
                .map(port -> new Advice("publish another port",
                        publishCommand(port, nextFreePort(port, suitable), service.getName())))
                .orElseGet(() -> new Advice("publish another port", ""));
    }

    /** True if a start-first rollout keeps the task from taking over the port of the task that it replaces. */
    private boolean isHeldByOldTask(Task task, List<RejectedNode> taken) {
        return RolloutStates.startsFirst(state, task) && state.tasksOfSlot(task.getServiceId(), task.getSlot()).stream()
                .filter(old -> TaskStates.occupiesNode(old) && sharePort(old, task))
                .anyMatch(old -> taken.stream().anyMatch(rejected -> rejected.node().getId().equals(old.getNodeId())));
    }

    private boolean sharePort(Task first, Task second) {
        return !Collections.disjoint(state.demandOf(first).ports(), state.demandOf(second).ports());
    }

    private int nextFreePort(PortConfig port, List<RejectedNode> nodes) {
        int next = port.getPublishedPort() % 65_535 + 1;
        while (isHeldOnAny(port, next, nodes)) {
            next = next % 65_535 + 1;
        }
        return next;
    }

    private boolean isHeldOnAny(PortConfig port, int number, List<RejectedNode> nodes) {
        return nodes.stream().anyMatch(node -> isHeld(port, number, node.node()));
    }

    private boolean isHeld(PortConfig port, int number, Node node) {
        PortConfig.Protocol protocol =
                port.getProtocol() == PortConfig.Protocol.UDP ? PortConfig.Protocol.UDP : PortConfig.Protocol.TCP;
        return state.loadOn(node.getId()).holders(new HostPort(protocol, number)) > 0;
    }

    private static String publishCommand(PortConfig port, int published, String service) {
        String protocol = port.getProtocol() == PortConfig.Protocol.UDP ? "udp" : "tcp";
        return "mure service update --publish-rm " + port.getTargetPort() + '/' + protocol
                + " --publish-add mode=host,target="
                + port.getTargetPort() + ",published=" + published + ",protocol=" + protocol + ' ' + service;
    }

    /** Returns the next port number that is not known to be in use on any node. */
    private int nextFreePort(IngressPort port) {
        PortConfig portConfig = PortConfig.newBuilder().setProtocol(port.getProtocol()).build();
        Set<HostPort> taken = Stream.concat(
                state.services().stream().flatMap(service -> service.getEndpoint().getPortsList().stream())
                        .map(HostPort::of),
                state.nodes().stream().flatMap(node -> node.getDescription().getClosedPortsList().stream())
                        .map(closed -> new HostPort(closed.getProtocol(), closed.getNumber())))
                .collect(Collectors.toSet());
        Set<Integer> reserved = ReservedPorts.of(state).keySet();
        return IntStream.iterate(port.getPublishedPort() % 65_535 + 1, next -> next % 65_535 + 1)
                .filter(next -> !taken.contains(new HostPort(HostPort.of(port).protocol(), next))
                        && !reserved.contains(next)
                        && state.nodes().stream().noneMatch(node -> isHeld(portConfig, next, node)))
                .findFirst()
                .orElseThrow();
    }

    private static String publishCommand(IngressPort before, IngressPort after, String service) {
        return "mure service update --publish-rm " + formatOption(before) + " --publish-add " + formatOption(after)
                + ' ' + service;
    }

    private static String formatOption(IngressPort port) {
        String protocol = port.getProtocol() == PortConfig.Protocol.UDP ? "udp" : "tcp";
        return "published=" + port.getPublishedPort() + ",target=" + port.getTargetPort() + ",protocol=" + protocol
                + (port.getOnlyAt().isEmpty() ? "" : ",only-at=" + port.getOnlyAt())
                + (port.getClientAddressKept() ? ",client-address=kept" : "");
    }
}
