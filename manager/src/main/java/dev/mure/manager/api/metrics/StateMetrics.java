package dev.mure.manager.api.metrics;

import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.judging.FailingRevisions;
import dev.mure.manager.planning.quota.StateQuota;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.disk.DiskUsage;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.FailureHistory;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMove;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntBiFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Metrics of the cluster state as one manager has applied it, and of its disk usage. */
public final class StateMetrics {

    private static final double MILLIS_PER_SECOND = 1_000;
    private static final String UNRECOGNIZED = "UNRECOGNIZED";

    private StateMetrics() {}

    /** Registers the metrics of the state's contents. */
    public static void register(Metrics metrics, Supplier<ClusterState> state) {
        metrics.gauge("mure_state_index", "Transactions applied to the state.",
                () -> (double) state.get().index());
        metrics.gauge("mure_state_size_bytes", "Estimated memory of the state, which counts against its quota.",
                () -> (double) state.get().sizeBytes());
        metrics.gauge("mure_state_quota_bytes",
                "Size of the state from which new services, secrets and configs are refused; 0 if none is recorded.",
                () -> (double) StateQuota.of(state.get()).quota());
        metrics.gauges("mure_state_objects", "Objects in the applied state, by kind.", "kind",
                callback -> collectObjects(state.get(), callback));
        metrics.gauges("mure_tasks", "Tasks in the applied state, history included, by observed state.", "state",
                callback -> collectTasks(state.get(), callback));
        metrics.gauges("mure_nodes", "Nodes in the applied state, by state.", "state",
                callback -> collectNodes(state.get(), callback));
        metrics.gauges("mure_rollouts", "Services by the state of their newest rollout.", "state",
                callback -> countByState(state.get().rollouts(), Rollout::getState, RolloutState.values(),
                        "ROLLOUT_STATE_", callback));
        metrics.gauges("mure_volume_moves",
                "Moves and restores of volumes by phase, including those that ended in the last hour.", "phase",
                callback -> countByState(VolumeMoves.all(state.get()), move -> move.getVolumeMove().getPhase(),
                        Arrays.stream(VolumeMove.Phase.values())
                                .filter(phase -> phase != VolumeMove.Phase.PHASE_UNSPECIFIED)
                                .toArray(VolumeMove.Phase[]::new),
                        "", callback));
        metrics.gauges("mure_service_desired_tasks", "Tasks that a service should have.", "service",
                callback -> collectDesiredTasks(state.get(), callback));
        metrics.gauges("mure_service_running_tasks", "Running tasks of a service.", "service",
                callback -> collectPerService(state.get(), ServiceViews::runningTasks, callback));
        metrics.counters("mure_service_restarts_total", "Tasks of a service that failed and so needed a restart.",
                List.of("service"), callback -> collectFailures(state.get(), FailureHistory::getFailedCount, callback));
        metrics.counters("mure_service_oom_kills_total", "Tasks of a service that ran out of memory.",
                List.of("service"),
                callback -> collectFailures(state.get(), FailureHistory::getOutOfMemoryCount, callback));
        metrics.gauges("mure_service_domain_failing", "1 while many requests to a service's domains fail, else 0.",
                "service", callback -> collectFailingDomains(state.get(), callback));
        metrics.gauges("mure_service_rollback_timestamp_seconds",
                "When a service's latest update or deployment was rolled back because it failed, Unix time; else 0.",
                "service",
                callback -> collectRollbacks(state.get(), callback));
        metrics.gauges("mure_job_last_run_failed", "1 if the last finished run of a scheduled job failed, else 0.",
                "service", callback -> collectLastResults(state.get(), callback));
        metrics.gauges("mure_job_next_run_timestamp_seconds", "When a scheduled job is due next, Unix time.",
                "service", callback -> collectDueTimes(state.get(), callback));
        metrics.gauges("mure_volume_backup_failing", "1 if a volume's backup failed, is overdue or is damaged, else 0.",
                "volume", callback -> collectBackupProblems(state.get(), callback));
        metrics.gauges("mure_volume_backup_timestamp_seconds", "The moment of a volume's newest backup, Unix time.",
                "volume", callback -> collectNewestBackups(state.get(), callback));
        metrics.gauge("mure_cluster_backup_timestamp_seconds",
                "When 'mure swarm backup' last saved a backup, Unix time; 0 if never.",
                () -> (double) state.get().cluster().orElseGet(Cluster::getDefaultInstance).getBackedUpAt()
                        .getSeconds());
    }

    /** Registers the metric of lost history, which needs no leader. */
    public static void registerHistory(Metrics metrics, RaftMember member) {
        metrics.gauge("mure_diverged_nodes", "Nodes that have changes which the cluster has lost.",
                () -> (double) LostHistory.of(member.feed().current(), member.histories().current()).nodes().stream()
                        .map(DivergedNode::getNodeId).distinct().count());
    }

    /** Registers the disk usage metrics. Values that cannot be read are omitted. */
    public static void registerDisk(Metrics metrics, RaftMember member) {
        diskGauge(metrics, "mure_raft_log_bytes", "Size of the log files, including preallocated space.", member,
                usage -> OptionalDouble.of((double) usage.logBytes()));
        snapshotGauge(metrics, "mure_snapshot_bytes", "Size of the newest snapshot.", member,
                DiskUsage.Snapshot::bytes);
        snapshotGauge(metrics, "mure_snapshot_index", "Last log index included in the newest snapshot.", member,
                DiskUsage.Snapshot::logIndex);
        snapshotGauge(metrics, "mure_snapshot_timestamp_seconds", "When the newest snapshot was written, Unix time.",
                member,
                snapshot -> snapshot.writtenAt().toEpochMilli() / MILLIS_PER_SECOND);
    }

    private static void snapshotGauge(Metrics metrics, String name, String help, RaftMember member,
            ToDoubleFunction<DiskUsage.Snapshot> value) {
        diskGauge(metrics, name, help, member,
                usage -> usage.snapshot().stream().mapToDouble(value).findAny());
    }

    private static void diskGauge(Metrics metrics, String name, String help, RaftMember member,
            Function<DiskUsage, OptionalDouble> value) {
        metrics.gaugeIfKnown(name, help, () -> {
            try {
                return value.apply(member.diskUsage());
            } catch (IOException e) {
                return OptionalDouble.empty();
            }
        });
    }

    private static void collectObjects(ClusterState state, GaugeWithCallback.Callback callback) {
        callback.call(state.nodes().size(), "node");
        callback.call(state.services().size(), "service");
        callback.call((double) state.revisionCount(), "revision");
        callback.call(state.rollouts().size(), "rollout");
        callback.call(state.tasks().size(), "task");
        callback.call(state.requestCount(), "request");
    }

    /** A node that has left the cluster is expected to be down, so it is counted separately. */
    private static void collectNodes(ClusterState state, GaugeWithCallback.Callback callback) {
        List<Node> members = state.nodes().stream()
                .filter(node -> !node.getLeaving() || node.getState() == NodeState.NODE_STATE_READY).toList();
        countByState(members, Node::getState, NodeState.values(), "NODE_STATE_", callback);
        callback.call((double) state.nodes().size() - members.size(), "left");
    }

    /** Omits the jobs of {@code mure run}, each of which has a new name. */
    private static void collectFailures(ClusterState state, ToLongFunction<FailureHistory> count,
            CounterWithCallback.Callback callback) {
        for (Service service : state.services()) {
            if (!service.getRemoved() && !service.hasOneOff()) {
                callback.call((double) count.applyAsLong(TaskFailures.of(state, service.getId())), service.getName());
            }
        }
    }

    /** A slot whose task exited with 0 and is not restarted, as in a run-once service, does not count as desired. */
    private static void collectDesiredTasks(ClusterState state, GaugeWithCallback.Callback callback) {
        collectPerService(state, (views, service) -> {
            long finished = Slot.allOf(state, service.getId()).stream().flatMap(slot -> slot.representative().stream())
                    .filter(task -> EffectiveTaskState.hasSucceeded(state, task)).count();
            return Math.max(0, views.desiredTasks(service) - (int) finished);
        }, callback);
    }

    /** Counts as {@code service ls} does. Jobs are omitted, because their tasks are meant to exit. */
    private static void collectPerService(ClusterState state, ToIntBiFunction<ServiceViews, Service> count,
            GaugeWithCallback.Callback callback) {
        ServiceViews views = new ServiceViews(state);
        state.services().stream().filter(service -> !service.hasJob() && !service.getRemoved())
                .forEach(service -> callback.call(count.applyAsInt(views, service), service.getName()));
    }

    private static void collectFailingDomains(ClusterState state, GaugeWithCallback.Callback callback) {
        for (Service service : state.services()) {
            if (FailingRevisions.servesRequests(service)) {
                callback.call(FailingRevisions.of(state, service).isEmpty() ? 0 : 1, service.getName());
            }
        }
    }

    private static void collectRollbacks(ClusterState state, GaugeWithCallback.Callback callback) {
        Map<String, Long> times = new TreeMap<>();
        for (Service service : state.services()) {
            Rollout rollout = state.rollout(service.getId()).orElseGet(Rollout::getDefaultInstance);
            boolean rolledBack = rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED
                    && rollout.hasFailure() && !rollout.getAcknowledged();
            if (!service.getRemoved() && !service.hasOneOff()) {
                times.put(service.getName(), rolledBack ? rollout.getCompletedAt().getSeconds() : 0);
            }
        }
        for (NamedObject stack : state.objects(NamedObject.KindCase.STACK)) {
            StackRollout rollout = stack.getStack().getRollout();
            if (rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED
                    && StackStates.hasFailed(rollout)) {
                times.merge(rollout.getFailedService(), rollout.getEndedAt().getSeconds(), Math::max);
            }
        }
        times.forEach((name, seconds) -> callback.call((double) seconds, name));
    }

    private static void collectLastResults(ClusterState state, GaugeWithCallback.Callback callback) {
        for (Service job : scheduledJobs(state)) {
            boolean failed = ScheduledRuns.lastResult(job.getScheduleStatus())
                    .filter(run -> run.getState() == ScheduledRun.State.FAILED)
                    .isPresent();
            callback.call(failed ? 1 : 0, job.getName());
        }
    }

    private static void collectDueTimes(ClusterState state, GaugeWithCallback.Callback callback) {
        for (Service job : scheduledJobs(state)) {
            if (job.getScheduleStatus().hasNextDue()) {
                callback.call((double) job.getScheduleStatus().getNextDue().getSeconds(), job.getName());
            }
        }
    }

    private static void collectBackupProblems(ClusterState state, GaugeWithCallback.Callback callback) {
        for (NamedObject record : BackupRecords.all(state)) {
            if (record.getVolumeBackups().hasPolicy()) {
                callback.call(record.getVolumeBackups().hasProblem() ? 1 : 0, record.getName());
            }
        }
    }

    private static void collectNewestBackups(ClusterState state, GaugeWithCallback.Callback callback) {
        for (NamedObject record : BackupRecords.all(state)) {
            BackupRecords.newest(record.getVolumeBackups().getLocationsList()).ifPresent(
                    location -> callback.call((double) location.getNewest().getTime().getSeconds(), record.getName()));
        }
    }

    private static List<Service> scheduledJobs(ClusterState state) {
        return state.services().stream().filter(service -> service.hasSchedule() && !service.getRemoved()).toList();
    }

    /** Tasks on nodes that are down count as unknown, not as running, because their actual state is not known. */
    private static void collectTasks(ClusterState state, GaugeWithCallback.Callback callback) {
        List<Task> known = state.tasks().stream().filter(task -> !EffectiveTaskState.isLost(state, task)).toList();
        countByState(known, task -> task.getStatus().getState(), TaskState.values(), "TASK_STATE_", callback);
        callback.call((double) state.tasks().size() - known.size(), "unknown");
    }

    /** Reports a count for every state, including zero counts. */
    private static <T, S extends Enum<S>> void countByState(Collection<T> objects, Function<T, S> stateOf, S[] states,
            String prefix, GaugeWithCallback.Callback callback) {
        Map<S, Long> counts = objects.stream().collect(Collectors.groupingBy(stateOf, Collectors.counting()));
        Arrays.stream(states)
                .filter(state -> !state.name().equals(UNRECOGNIZED))
                .forEach(state -> callback.call((double) counts.getOrDefault(state, 0L),
                        stateLabel(state.name(), prefix)));
    }

    private static String stateLabel(String name, String prefix) {
        return name.substring(prefix.length()).toLowerCase(Locale.ROOT);
    }
}
