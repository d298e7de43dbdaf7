package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Label;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Checks that no node is overcommitted in CPUs, memory or host ports. All usage is recomputed from the tasks,
 * independently of the node loads cached in the state.
 */
final class CapacityInvariant {

    private CapacityInvariant() {}

    /** Checks that the peak demand of the node's tasks, as known to the managers, fits the node. */
    static void check(ClusterState state, String nodeId) {
        Optional<Node> node = state.node(nodeId);
        List<Task> tasks = occupants(state, nodeId).filter(task -> hasDemand(ObservedTasks.spec(state, task))).toList();
        if (node.isEmpty() || tasks.isEmpty()) {
            return;
        }
        Invariant.CAPACITY.check(
                peakDemand(state, tasks, CapacityInvariant::cpus) <= node.get().getDescription().getNanoCpus(),
                "too many CPUs are reserved", tasks);
        Invariant.CAPACITY.check(
                peakDemand(state, tasks, CapacityInvariant::memory) <= node.get().getDescription().getMemoryBytes(),
                "too much memory is reserved", tasks);
        checkPorts(nodeId, portClaims(state, tasks));
    }

    /** Checks that the containers that actually run on a host fit it. */
    static void check(NodeDescription host, Collection<TaskSpec> running) {
        if (running.stream().noneMatch(CapacityInvariant::hasDemand)) {
            return;
        }
        String name = host.getHostname();
        Invariant.CAPACITY.check(running.stream().mapToLong(CapacityInvariant::cpus).sum() <= host.getNanoCpus(),
                "too many CPUs are used", name);
        Invariant.CAPACITY.check(running.stream().mapToLong(CapacityInvariant::memory).sum() <= host.getMemoryBytes(),
                "too much memory is used", name);
        checkPorts(name, running.stream().flatMap(CapacityInvariant::ports).toList());
    }

    /**
     * True if some node can certainly run the task, even without taking over resources from other tasks of its slot.
     */
    static boolean isSchedulable(ClusterState state, Task task) {
        return state.nodes().stream().anyMatch(node -> canRun(state, node, task));
    }

    private static boolean canRun(ClusterState state, Node node, Task task) {
        TaskSpec spec = ObservedTasks.spec(state, task);
        List<TaskSpec> specs = new ArrayList<>(
                occupants(state, node.getId()).map(other -> ObservedTasks.spec(state, other)).toList());
        List<Integer> usedPorts = specs.stream().flatMap(CapacityInvariant::ports).toList();
        specs.add(spec);
        for (Task other : state.unassignedTasks()) {
            if (!other.getId().equals(task.getId()) && comesFirst(state, node, other, task)) {
                specs.add(ObservedTasks.spec(state, other));
            }
        }
        return ObservedTasks.acceptsTasks(state, node.getId())
                && (task.getOnlyNodeId().isEmpty() || task.getOnlyNodeId().equals(node.getId()))
                && meetsConstraints(spec, node)
                && (spec.getPlacement().getMaxReplicas() == 0 || occupants(state, node.getId())
                        .filter(other -> other.getServiceId().equals(task.getServiceId()))
                        .count() < spec.getPlacement().getMaxReplicas())
                && ObservedVolumes.allows(state, task, node.getId())
                && ObservedWriters.allows(state, task, node.getId())
                && SimulatedNetworks.hasFreeAddresses(state, node, spec)
                && ports(spec).noneMatch(usedPorts::contains)
                && specs.stream().mapToLong(CapacityInvariant::cpus).sum() <= node.getDescription().getNanoCpus()
                && specs.stream().mapToLong(CapacityInvariant::memory).sum() <= node.getDescription().getMemoryBytes();
    }

    /** True if a pending task's reservations count against another one. Two tasks never wait for each other. */
    private static boolean comesFirst(ClusterState state, Node node, Task first, Task second) {
        TaskSpec spec = ObservedTasks.spec(state, first);
        return isTiedTo(state, node, first) && cpus(spec) <= node.getDescription().getNanoCpus()
                && memory(spec) <= node.getDescription().getMemoryBytes()
                && (!isTiedTo(state, node, second)
                        || first.getRestart().getNotBeforeClockMillis() > state.clockMillis());
    }

    private static boolean isTiedTo(ClusterState state, Node node, Task task) {
        List<Node> matching = state.nodes().stream()
                .filter(other -> other.hasDescription() && meetsConstraints(ObservedTasks.spec(state, task), other))
                .toList();
        if (!matching.contains(node) || !task.getOnlyNodeId().isEmpty()) {
            return matching.contains(node) && task.getOnlyNodeId().equals(node.getId());
        }
        return matching.size() == 1 || ObservedVolumes.dataNodes(state, task).equals(Set.of(node.getId()))
                || ObservedVolumes.hasDirectoryOn(state, task, node.getId());
    }

    /** True if the node satisfies the spec's constraints, and has its platform and its devices. */
    static boolean meetsConstraints(TaskSpec spec, Node node) {
        NodeDescription machine = node.getDescription();
        return spec.getPlacement().getPlatformsList().stream()
                .allMatch(platform -> platform.getArchitecture().equals(machine.getArchitecture()))
                && spec.getContainer().getDevicesList().stream()
                        .allMatch(device -> machine.getDevices().getDevicesList().contains(device.getSource()))
                && spec.getPlacement().getConstraintsList().stream().allMatch(constraint -> {
                    boolean equal = constraint.contains("==");
                    String[] operands = constraint.split("[!=]=");
                    return equal == operands[1].equals(switch (operands[0]) {
                        case "node.id" -> node.getId();
                        case "node.hostname" -> node.getName();
                        default -> label(node, operands[0].substring("node.labels.".length()));
                    });
                });
    }

    private static String label(Node node, String key) {
        return node.getLabelsList()
                .stream()
                .filter(label -> label.getKey().equals(key))
                .map(Label::getValue)
                .findFirst()
                .orElse("");
    }

    private static boolean hasDemand(TaskSpec spec) {
        return spec.hasResources() || spec.getPortsCount() > 0;
    }

    private static Stream<Task> occupants(ClusterState state, String nodeId) {
        return state.tasksOnNode(nodeId).stream().filter(TaskStates::occupiesNode);
    }

    /**
     * Returns the peak demand of the tasks. Per slot, the tasks that may be running add up; any other task has to wait
     * for them, so it counts only if it is larger.
     */
    private static long peakDemand(ClusterState state, List<Task> tasks, ToLongFunction<TaskSpec> amount) {
        Map<String, Long> concurrent = new HashMap<>();
        Map<String, Long> largest = new HashMap<>();
        for (Task task : tasks) {
            long demand = amount.applyAsLong(ObservedTasks.spec(state, task));
            concurrent.merge(slotKey(task), mayBeRunning(state, task) ? demand : 0, Long::sum);
            largest.merge(slotKey(task), demand, Math::max);
        }
        return concurrent.entrySet().stream().mapToLong(
                slot -> Math.max(slot.getValue(), largest.getOrDefault(slot.getKey(), 0L))).sum();
    }

    /**
     * Returns each port once per claim: the sequential tasks of a slot share one claim, and each task that may be
     * running has its own.
     */
    private static List<Integer> portClaims(ClusterState state, List<Task> tasks) {
        List<Integer> portClaims = new ArrayList<>();
        Map<String, List<Integer>> waiting = new HashMap<>();
        Map<String, List<Integer>> running = new HashMap<>();
        for (Task task : tasks) {
            (mayBeRunning(state, task) ? running : waiting).computeIfAbsent(slotKey(task), slot -> new ArrayList<>())
                    .addAll(ports(ObservedTasks.spec(state, task)).toList());
        }
        running.values().forEach(portClaims::addAll);
        waiting.forEach((slot, ports) -> ports.stream()
                .distinct()
                .filter(port -> !running.getOrDefault(slot, List.of()).contains(port))
                .forEach(portClaims::add));
        return portClaims;
    }

    private static String slotKey(Task task) {
        return task.getServiceId() + "." + task.getSlot();
    }

    /**
     * True if the task has desired state RUNNING and does not wait for another task to stop, or was stopped after it
     * started. A task that is stopped before it starts never starts.
     */
    private static boolean mayBeRunning(ClusterState state, Task task) {
        if (!TaskStates.isDesired(task)) {
            return !TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_STARTING);
        }
        boolean waits = state.task(task.getDesired().getStartAfterStopOf())
                .filter(other -> TaskStates.occupiesNode(other) && other.getNodeId().equals(task.getNodeId()))
                .isPresent();
        return task.getDesired().getState() == TaskState.TASK_STATE_RUNNING && !waits;
    }

    private static long cpus(TaskSpec spec) {
        return reserved(spec).getNanoCpus();
    }

    private static long memory(TaskSpec spec) {
        return reserved(spec).getMemoryBytes();
    }

    private static ResourceAmounts reserved(TaskSpec spec) {
        return spec.getResources().getReservations();
    }

    /** Returns the fixed host ports, excluding those that the runtime allocates. */
    private static Stream<Integer> ports(TaskSpec spec) {
        return spec.getPortsList().stream().map(PortConfig::getPublishedPort).filter(port -> port != 0);
    }

    private static void checkPorts(String node, List<Integer> ports) {
        if (!ports.isEmpty()) {
            Invariant.HOST_PORTS.check(Set.copyOf(ports).size() == ports.size(), "a port is taken twice", node, ports);
        }
    }
}
