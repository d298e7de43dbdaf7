package dev.mure.manager.api.metrics;

import dev.mure.v1.DiskSpace;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.NodeUsage;
import dev.mure.v1.ServiceUsage;
import dev.mure.v1.TaskUsage;
import dev.mure.v1.UnmeasuredNode;
import dev.mure.v1.Usage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * Metrics of the resource usage of tasks. They cover the whole cluster and put load on the nodes, so they are separate
 * from a manager's own metrics.
 */
public final class UsageMetrics {

    private static final double NANOS_PER_SECOND = 1e9;
    private static final List<String> TASK_LABELS = List.of("service", "task", "task_id", "node");

    private UsageMetrics() {}

    /** Returns the totals by service and by node. */
    public static Metrics ofTotals(GetUsageResponse usage) {
        Metrics metrics = new Metrics();
        registerTotals(metrics, "service", usage.getServicesList(), ServiceUsage::getServiceName,
                ServiceUsage::getUsage);
        registerTotals(metrics, "node", usage.getNodesList(), NodeUsage::getNodeName, NodeUsage::getUsage);
        registerByName(metrics, "mure_node_unmeasured_tasks",
                "Tasks excluded from the totals because their node reported no usage.",
                "node", usage.getUnmeasuredList(), UnmeasuredNode::getNodeName, UnmeasuredNode::getTasks);
        // Nodes may share a name, and the fuller disk matters.
        Map<List<String>, DiskSpace> disks = new HashMap<>();
        for (DiskSpace disk : usage.getDisksList()) {
            disks.merge(List.of(disk.getNodeName(), disk.getDirectoriesList().stream().findFirst().orElse("")), disk,
                    (a, b) -> a.getFreeBytes() <= b.getFreeBytes() ? a : b);
        }
        registerDisks(metrics, "mure_node_disk_free_bytes", "Free space on a disk of a node.", disks,
                DiskSpace::getFreeBytes);
        registerDisks(metrics, "mure_node_disk_size_bytes", "Size of a disk of a node.", disks,
                DiskSpace::getSizeBytes);
        return metrics;
    }

    /** Returns the metrics of individual tasks. */
    public static Metrics ofTasks(List<TaskUsage> tasks) {
        Metrics metrics = new Metrics();
        metrics.gauges("mure_task_memory_bytes", "Memory that a task uses.", TASK_LABELS,
                callback -> tasks
                        .forEach(task -> callback.call((double) task.getUsage().getMemoryBytes(), labels(task))));
        metrics.counters("mure_task_cpu_seconds_total", "CPU time of a task since it started.", TASK_LABELS,
                callback -> tasks.forEach(task -> callback.call(task.getCpuNanos() / NANOS_PER_SECOND, labels(task))));
        return metrics;
    }

    private static void registerDisks(Metrics metrics, String name, String help, Map<List<String>, DiskSpace> disks,
            ToDoubleFunction<DiskSpace> value) {
        metrics.gauges(name, help, List.of("node", "directory"), callback -> disks
                .forEach((labels, disk) -> callback.call(value.applyAsDouble(disk), labels.toArray(String[]::new))));
    }

    private static String[] labels(TaskUsage task) {
        return new String[]{task.getServiceName(), task.getTaskName(), task.getTaskId(), task.getNodeName()};
    }

    private static <T> void registerTotals(Metrics metrics, String kind, List<T> items, Function<T, String> name,
            Function<T, Usage> usage) {
        registerByName(metrics, "mure_" + kind + "_memory_bytes", "Memory that the tasks of a " + kind + " use.", kind,
                items,
                name, item -> (double) usage.apply(item).getMemoryBytes());
        registerByName(metrics, "mure_" + kind + "_cpu_cores", "Cores that the tasks of a " + kind + " keep busy.",
                kind, items,
                name, item -> usage.apply(item).getNanoCpus() / NANOS_PER_SECOND);
    }

    /**
     * Sums by name, because a service that is being removed shares its name with its successor, and nodes may share a
     * name too.
     */
    private static <T> void registerByName(Metrics metrics, String metric, String help, String label, List<T> items,
            Function<T, String> name, ToDoubleFunction<T> value) {
        metrics.gauges(metric, help, label,
                callback -> items.stream().collect(Collectors.groupingBy(name, Collectors.summingDouble(value)))
                        .forEach((item, sum) -> callback.call(sum, item)));
    }
}
