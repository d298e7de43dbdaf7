package dev.mure.manager.api.metrics;

import dev.mure.manager.api.control.service.ServiceViews;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.disk.DiskUsage;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntBiFunction;
import java.util.stream.Collectors;

/** Metrics of the cluster state as one manager has applied it, and of its disk usage. */
public final class StateMetrics {

    private static final double MILLIS = 1_000;
    private static final String UNRECOGNIZED = "UNRECOGNIZED";

    private StateMetrics() {}

    /** Registers the metrics of the state's contents. */
    public static void add(Metrics metrics, Supplier<ClusterState> state) {
        metrics.gauge("mure_state_index", "Transactions that the applied state has seen.",
                () -> (double) state.get().index());
        metrics.gauges("mure_state_objects", "Objects in the applied state, by kind.", "kind",
                to -> objects(state.get(), to));
        metrics.gauges("mure_tasks", "Tasks in the applied state, history included, by observed state.", "state",
                to -> tasks(state.get(), to));
        metrics.gauges("mure_nodes", "Nodes in the applied state, by state.", "state",
                to -> tally(state.get().nodes(), Node::getState, NodeState.values(), "NODE_STATE_", to));
        metrics.gauges("mure_rollouts", "Services by the state of their newest rollout.", "state",
                to -> tally(state.get().rollouts(), Rollout::getState, RolloutState.values(), "ROLLOUT_STATE_", to));
        metrics.gauges("mure_service_desired_tasks", "Tasks that a service should have.", "service",
                to -> desiredTasks(state.get(), to));
        metrics.gauges("mure_service_running_tasks", "Tasks of a service that run.", "service",
                to -> services(state.get(), ServiceViews::runningTasks, to));
    }

    /** Registers the disk usage metrics. Values that cannot be read are omitted. */
    public static void addDisk(Metrics metrics, RaftMember member) {
        disk(metrics, "mure_raft_log_bytes", "Size of the log's files, with what is allocated in advance.", member,
                use -> OptionalDouble.of((double) use.logBytes()));
        snapshot(metrics, "mure_snapshot_bytes", "Size of the newest snapshot.", member, DiskUsage.Snapshot::bytes);
        snapshot(metrics, "mure_snapshot_index", "Log index up to which the newest snapshot reaches.", member,
                DiskUsage.Snapshot::logIndex);
        snapshot(metrics, "mure_snapshot_timestamp_seconds", "When the newest snapshot was written, Unix time.", member,
                snapshot -> snapshot.written().toEpochMilli() / MILLIS);
    }

    private static void snapshot(Metrics metrics, String name, String help, RaftMember member,
            ToDoubleFunction<DiskUsage.Snapshot> value) {
        disk(metrics, name, help, member,
                use -> use.snapshot().stream().mapToDouble(value).findAny());
    }

    private static void disk(Metrics metrics, String name, String help, RaftMember member,
            Function<DiskUsage, OptionalDouble> value) {
        metrics.gaugeIfKnown(name, help, () -> {
            try {
                return value.apply(member.diskUse());
            } catch (IOException e) {
                return OptionalDouble.empty();
            }
        });
    }

    private static void objects(ClusterState state, GaugeWithCallback.Callback to) {
        to.call(state.nodes().size(), "node");
        to.call(state.services().size(), "service");
        to.call((double) state.revisionCount(), "revision");
        to.call(state.rollouts().size(), "rollout");
        to.call(state.tasks().size(), "task");
        to.call(state.requestCount(), "request");
    }

    /** A slot whose task exited with 0 and is not restarted, as in a run-once service, does not count as desired. */
    private static void desiredTasks(ClusterState state, GaugeWithCallback.Callback to) {
        services(state, (views, service) -> {
            long finished = Slot.allOf(state, service.getId()).stream().flatMap(slot -> slot.standing().stream())
                    .filter(task -> EffectiveTaskState.accomplished(state, task)).count();
            return Math.max(0, views.desiredTasks(service) - (int) finished);
        }, to);
    }

    /** Counts as {@code service ls} does. Jobs are omitted, because their tasks are meant to exit. */
    private static void services(ClusterState state, ToIntBiFunction<ServiceViews, Service> count,
            GaugeWithCallback.Callback to) {
        ServiceViews views = new ServiceViews(state);
        state.services().stream().filter(service -> !service.hasJob() && !service.getRemoved())
                .forEach(service -> to.call(count.applyAsInt(views, service), service.getName()));
    }

    /** Tasks on nodes that are down count as unknown, not as running, because their actual state is not known. */
    private static void tasks(ClusterState state, GaugeWithCallback.Callback to) {
        List<Task> known = state.tasks().stream().filter(task -> !EffectiveTaskState.lost(state, task)).toList();
        tally(known, task -> task.getStatus().getState(), TaskState.values(), "TASK_STATE_", to);
        to.call((double) state.tasks().size() - known.size(), "unknown");
    }

    /** Reports a count for every state, including zero counts. */
    private static <T, S extends Enum<S>> void tally(Collection<T> objects, Function<T, S> stateOf, S[] states,
            String prefix, GaugeWithCallback.Callback to) {
        Map<S, Long> counts = objects.stream().collect(Collectors.groupingBy(stateOf, Collectors.counting()));
        Arrays.stream(states)
                .filter(state -> !state.name().equals(UNRECOGNIZED))
                .forEach(state -> to.call((double) counts.getOrDefault(state, 0L), word(state.name(), prefix)));
    }

    private static String word(String name, String prefix) {
        return name.substring(prefix.length()).toLowerCase(Locale.ROOT);
    }
}
