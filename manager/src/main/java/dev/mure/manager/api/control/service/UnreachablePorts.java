package dev.mure.manager.api.control.service;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Detects new target ports at which running tasks cannot be reached, because some runtimes open ports only when a task
 * starts.
 */
final class UnreachablePorts {

    private record Target(boolean udp, int port) {}

    private UnreachablePorts() {}

    /** Returns the name of a node with such a task; empty if no task has to be replaced. */
    static Optional<String> findAffectedNode(ClusterState state, Service service, ServiceSpec before, ServiceSpec after) {
        return targets(before).containsAll(targets(after))
                ? Optional.empty()
                : state.tasksOfService(service.getId())
                        .stream()
                        .filter(TaskStates::occupiesNode)
                        .flatMap(task -> state.node(task.getNodeId()).stream())
                        .filter(node -> opensPortsOnlyAtStart(node.getDescription()))
                        .map(Node::getName)
                        .sorted()
                        .findFirst();
    }

    private static Set<Target> targets(ServiceSpec spec) {
        return spec.getEndpoint().getPortsList().stream().map(UnreachablePorts::target).collect(Collectors.toSet());
    }

    private static Target target(IngressPort port) {
        return new Target(port.getProtocol() == PortConfig.Protocol.UDP, port.getTargetPort());
    }

    private static boolean opensPortsOnlyAtStart(NodeDescription node) {
        return node.getPortsAtStart() || node.getRuntime().equals("process");
    }

    /** Returns the task spec with a forced update, so that its tasks are replaced. */
    static TaskSpec forceReplacement(TaskSpec task) {
        return task.toBuilder().setForceUpdate(task.getForceUpdate() + 1).build();
    }

    static String warning(String node) {
        return "publish: its tasks are replaced, since those on " + node
                + " can't be given another port while they run";
    }
}
