package dev.mure.manager.api.control.usage;

import dev.mure.manager.planning.explain.SlotName;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeUsage;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceUsage;
import dev.mure.v1.Task;
import dev.mure.v1.TaskMeasure;
import dev.mure.v1.TaskUsage;
import dev.mure.v1.TasksMeasured;
import dev.mure.v1.UnmeasuredNode;
import dev.mure.v1.Usage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The usage that nodes reported for their tasks, with names and totals. A node's measurements count only for tasks that
 * the state assigns to that node. Pure.
 */
public final class UsageReport {

    /** One node's response, and the tasks that the node was queried for. */
    record Part(Node node, List<Task> tasks, TasksMeasured said) {}

    private record Measured(Task task, Node node, TaskMeasure measure) {

        Usage usage() {
            return Usage.newBuilder()
                    .setMemoryBytes(measure.getMemoryBytes())
                    .setNanoCpus(measure.getNanoCpus())
                    .setTasks(1)
                    .build();
        }
    }

    private final ClusterState state;
    private final List<Measured> measured = new ArrayList<>();
    private final List<UnmeasuredNode> unmeasured = new ArrayList<>();

    UsageReport(ClusterState state, List<Part> parts) {
        this.state = state;
        parts.stream().sorted(Comparator.comparing(part -> part.node().getName())).forEach(this::add);
    }

    private void add(Part part) {
        Map<String, TaskMeasure> said = part.said().getTasksList().stream()
                .collect(Collectors.toMap(TaskMeasure::getTaskId, measure -> measure, (first, _) -> first));
        int missing = 0;
        for (Task task : part.tasks()) {
            TaskMeasure measure = said.get(task.getId());
            if (measure == null) {
                missing++;
            } else {
                measured.add(new Measured(task, part.node(), measure));
            }
        }
        // If the node reported no problem, the missing tasks have only just started or exited.
        if (missing > 0 && !part.said().getTrouble().isEmpty()) {
            unmeasured.add(UnmeasuredNode.newBuilder()
                    .setNodeId(part.node().getId())
                    .setNodeName(part.node().getName())
                    .setReason(part.said().getTrouble())
                    .setTasks(missing)
                    .build());
        }
    }

    /** Returns the totals for the cluster, per service and per node, without the individual tasks. */
    public GetUsageResponse sums() {
        return GetUsageResponse.newBuilder()
                .setTotal(measured.stream().map(Measured::usage).reduce(Usage.getDefaultInstance(), UsageReport::plus))
                .addAllServices(sumsBy(Task::getServiceId)
                        .map(sum -> ServiceUsage.newBuilder()
                                .setServiceId(sum.getKey())
                                .setServiceName(serviceName(sum.getKey()))
                                .setUsage(sum.getValue())
                                .build())
                        .sorted(Comparator.comparing(ServiceUsage::getServiceName))
                        .toList())
                .addAllNodes(sumsBy(Task::getNodeId)
                        .map(sum -> NodeUsage.newBuilder()
                                .setNodeId(sum.getKey())
                                .setNodeName(state.node(sum.getKey()).orElseThrow().getName())
                                .setUsage(sum.getValue())
                                .build())
                        .sorted(Comparator.comparing(NodeUsage::getNodeName))
                        .toList())
                .addAllUnmeasured(unmeasured)
                .build();
    }

    /** Returns the usage of each task, sorted by service and slot; the tasks of a global service are sorted by node. */
    public Stream<TaskUsage> tasks() {
        return measured.stream()
                .sorted(Comparator.<Measured, String>comparing(each -> serviceName(each.task().getServiceId()))
                        .thenComparingInt(each -> each.task().getSlot()))
                .map(each -> TaskUsage.newBuilder()
                        .setTaskId(each.task().getId())
                        .setTaskName(SlotName.of(state, each.task()))
                        .setServiceId(each.task().getServiceId())
                        .setServiceName(serviceName(each.task().getServiceId()))
                        .setNodeId(each.node().getId())
                        .setNodeName(each.node().getName())
                        .setUsage(each.usage())
                        .setCpuNanos(each.measure().getCpuNanos())
                        .build());
    }

    private Stream<Map.Entry<String, Usage>> sumsBy(Function<Task, String> key) {
        return measured.stream()
                .collect(Collectors.toMap(each -> key.apply(each.task()), Measured::usage, UsageReport::plus,
                        TreeMap::new))
                .entrySet()
                .stream();
    }

    private static Usage plus(Usage one, Usage other) {
        return Usage.newBuilder()
                .setMemoryBytes(one.getMemoryBytes() + other.getMemoryBytes())
                .setNanoCpus(one.getNanoCpus() + other.getNanoCpus())
                .setTasks(one.getTasks() + other.getTasks())
                .build();
    }

    private String serviceName(String id) {
        return state.service(id).map(Service::getName).orElse(id);
    }
}
