package dev.mure.manager.api.control.usage;

import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DiskSpace;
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
    record NodeResult(Node node, List<Task> tasks, TasksMeasured reported) {}

    private record MeasuredTask(Task task, Node node, TaskMeasure measure) {

        Usage usage() {
            return Usage.newBuilder()
                    .setMemoryBytes(measure.getMemoryBytes())
                    .setNanoCpus(measure.getNanoCpus())
                    .setTasks(1)
                    .build();
        }
    }

    private final ClusterState state;
    private final List<MeasuredTask> measured = new ArrayList<>();
    private final List<UnmeasuredNode> unmeasured = new ArrayList<>();
    private final List<DiskSpace> disks = new ArrayList<>();

    UsageReport(ClusterState state, List<NodeResult> results) {
        this.state = state;
        results.stream().sorted(Comparator.comparing(result -> result.node().getName())).forEach(this::add);
    }

    private void add(NodeResult result) {
        for (DiskSpace disk : result.reported().getDisksList()) {
            disks.add(disk.toBuilder().setNodeId(result.node().getId()).setNodeName(result.node().getName()).build());
        }
        Map<String, TaskMeasure> reported = result.reported().getTasksList().stream()
                .collect(Collectors.toMap(TaskMeasure::getTaskId, measure -> measure, (first, _) -> first));
        int missing = 0;
        for (Task task : result.tasks()) {
            TaskMeasure measure = reported.get(task.getId());
            if (measure == null) {
                missing++;
            } else {
                measured.add(new MeasuredTask(task, result.node(), measure));
            }
        }
        // If the node reported no problem, the missing tasks have only just started or exited.
        if (missing > 0 && !result.reported().getProblem().isEmpty()) {
            unmeasured.add(UnmeasuredNode.newBuilder()
                    .setNodeId(result.node().getId())
                    .setNodeName(result.node().getName())
                    .setReason(result.reported().getProblem())
                    .setTasks(missing)
                    .build());
        }
    }

    /** Returns the totals for the cluster, per service and per node, without the individual tasks. */
    public GetUsageResponse totals() {
        return GetUsageResponse.newBuilder()
                .setTotal(measured.stream().map(MeasuredTask::usage).reduce(Usage.getDefaultInstance(),
                        UsageReport::plus))
                .addAllServices(totalsBy(Task::getServiceId)
                        .map(sum -> ServiceUsage.newBuilder()
                                .setServiceId(sum.getKey())
                                .setServiceName(serviceName(sum.getKey()))
                                .setUsage(sum.getValue())
                                .build())
                        .sorted(Comparator.comparing(ServiceUsage::getServiceName))
                        .toList())
                .addAllNodes(totalsBy(Task::getNodeId)
                        .map(sum -> NodeUsage.newBuilder()
                                .setNodeId(sum.getKey())
                                .setNodeName(state.node(sum.getKey()).orElseThrow().getName())
                                .setUsage(sum.getValue())
                                .build())
                        .sorted(Comparator.comparing(NodeUsage::getNodeName))
                        .toList())
                .addAllUnmeasured(unmeasured)
                .addAllDisks(disks)
                .build();
    }

    /** Returns the usage of each task, sorted by service and slot; the tasks of a global service are sorted by node. */
    public Stream<TaskUsage> tasks() {
        return measured.stream()
                .sorted(Comparator.<MeasuredTask, String>comparing(entry -> serviceName(entry.task().getServiceId()))
                        .thenComparingInt(entry -> entry.task().getSlot()))
                .map(entry -> TaskUsage.newBuilder()
                        .setTaskId(entry.task().getId())
                        .setTaskName(SlotName.of(state, entry.task()))
                        .setServiceId(entry.task().getServiceId())
                        .setServiceName(serviceName(entry.task().getServiceId()))
                        .setNodeId(entry.node().getId())
                        .setNodeName(entry.node().getName())
                        .setUsage(entry.usage())
                        .setCpuNanos(entry.measure().getCpuNanos())
                        .build());
    }

    private Stream<Map.Entry<String, Usage>> totalsBy(Function<Task, String> key) {
        return measured.stream()
                .collect(Collectors.toMap(entry -> key.apply(entry.task()), MeasuredTask::usage, UsageReport::plus,
                        TreeMap::new))
                .entrySet()
                .stream();
    }

    private static Usage plus(Usage a, Usage b) {
        return Usage.newBuilder()
                .setMemoryBytes(a.getMemoryBytes() + b.getMemoryBytes())
                .setNanoCpus(a.getNanoCpus() + b.getNanoCpus())
                .setTasks(a.getTasks() + b.getTasks())
                .build();
    }

    private String serviceName(String id) {
        return state.service(id).map(Service::getName).orElse(id);
    }
}
