package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.judging.Dependencies;
import dev.mure.manager.planning.schedule.RunTimers;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.RecurringFailures;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.DesiredState;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.FailedTask;
import dev.mure.v1.FailureHistory;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Records failed tasks in their service's {@link FailureHistory} before they are pruned, and decides when an event
 * reports them.
 *
 * <p>A service's first failure is reported immediately. The interval between its events then doubles up to an hour. It
 * is also at least a minute per failing service, so that all crash loops together raise about one event a minute.
 */
final class FailurePlanner implements Planner {

    private static final int RETAINED_FAILURES = 5;
    private static final long MIN_INTERVAL_MILLIS = Duration.ofMinutes(1).toMillis();
    private static final long MAX_BACKOFF_MILLIS = Duration.ofHours(1).toMillis();
    /** An older failure that is not in the record happened under a leader that records none, and is no news. */
    private static final long MAX_AGE_MILLIS = Duration.ofMinutes(10).toMillis();
    private static final long BATCH_MILLIS = Duration.ofSeconds(10).toMillis();
    /** A shorter task history may lose a failed task within a batch. */
    private static final int MIN_HISTORY_FOR_BATCHES = 4;

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Set<String> withFailures = new HashSet<>();
        for (Task task : changed.tasksIn(state)) {
            if (isRecentFailure(state, task, nowMillis)) {
                withFailures.add(task.getServiceId());
            }
        }
        Plan.Builder plan = new Plan.Builder();
        long failingServices = 0; // Counted when the first event is due.
        for (Service service : changed.affectedServicesIn(state)) {
            FailureHistory history =
                    RecurringFailures.withoutOutdated(TaskFailures.of(state, service.getId()), service);
            boolean batching = isBatching(state, history);
            if (batching && nowMillis < batchEndMillis(history)) {
                plan.wakeAt(TimerKey.service(service.getId()), batchEndMillis(history));
                if (!service.getRemoved()) {
                    store(state, service, history, plan); // Its revision may be pruned before the batch ends.
                }
                continue;
            }
            if (withFailures.contains(service.getId()) || (batching && changed.services().contains(service.getId()))) {
                history = withNewFailures(state, service, history, nowMillis);
            }
            if (service.getRemoved() || history.getFailedCount() == 0) {
                continue;
            }
            if (hasUnreported(history) && nowMillis < nextEventMillis(history)) {
                plan.wakeAt(TimerKey.service(service.getId()), nextEventMillis(history));
            } else if (hasUnreported(history)) {
                if (failingServices == 0) {
                    failingServices = countFailingServices(state, nowMillis);
                }
                if (!isFailing(TaskFailures.of(state, service.getId()), nowMillis)) {
                    failingServices++;
                }
                history = reported(history, failingServices, nowMillis);
            }
            store(state, service, history, plan);
        }
        return plan.build();
    }

    /**
     * True while a crash loop's further failures can wait in the task history, so that they share one write of the
     * revision.
     */
    private static boolean isBatching(ClusterState state, FailureHistory history) {
        int historyLimit = ReaperPlanner.historyLimit(state);
        return history.getFailedCount() - history.getReportedCount() >= RETAINED_FAILURES
                && (historyLimit < 0 || historyLimit >= MIN_HISTORY_FOR_BATCHES);
    }

    private static long batchEndMillis(FailureHistory history) {
        return Math.min(history.getNewest().getTask().getStatus().getClockMillis() + BATCH_MILLIS,
                nextEventMillis(history));
    }

    private static boolean isRecentFailure(ClusterState state, Task task, long nowMillis) {
        boolean failed = switch (task.getStatus().getState()) {
            case TASK_STATE_FAILED, TASK_STATE_REJECTED -> !EffectiveTaskState.timedOutOnRegistry(task);
            case TASK_STATE_SHUTDOWN ->
                    task.getStatus().getContainer().getStarted() && RunTimers.stopReason(state, task).isPresent();
            default -> false;
        };
        return failed && nowMillis - task.getStatus().getClockMillis() < MAX_AGE_MILLIS;
    }

    /** Looks at all of the service's tasks, because the newest failure marks all earlier ones as recorded. */
    private static FailureHistory withNewFailures(ClusterState state, Service service, FailureHistory history,
            long nowMillis) {
        long recordedVersion = history.getNewest().getTask().getStatus().getVersion();
        List<Task> failures = state.tasksOfService(service.getId()).stream()
                .filter(task -> task.getStatus().getVersion() > recordedVersion
                        && isRecentFailure(state, task, nowMillis))
                .sorted(Comparator.comparingLong(task -> task.getStatus().getVersion()))
                .toList();
        FailureHistory.Builder next = history.toBuilder().setFailedCount(history.getFailedCount() + failures.size());
        for (Task task : failures) {
            next.setNewest(copyOf(state, task));
            if (task.getStatus().getErrorReason().getCode() == ErrorReason.Code.OUT_OF_MEMORY) {
                next.setOutOfMemoryCount(next.getOutOfMemoryCount() + 1);
            }
            if (task.getStatus().getContainer().getStarted()) {
                next.addRetained(next.getNewest());
            }
            if (next.getRetainedCount() > RETAINED_FAILURES) {
                next.removeRetained(0);
            }
            if (isFailureOfProgram(state, service, task)) {
                next = RecurringFailures.add(state, service, next.build(), next.getNewest()).toBuilder();
            }
        }
        return next.build();
    }

    /** False for jobs, which have their own reports, and where the node or a dependency is the likelier cause. */
    private static boolean isFailureOfProgram(ClusterState state, Service service, Task task) {
        return !service.hasJob() && task.getStatus().getState() == TaskState.TASK_STATE_FAILED
                && task.getStatus().getFailure() == FailureKind.FAILURE_KIND_APPLICATION
                && task.getStatus().getContainer().getStarted()
                && state.node(task.getNodeId())
                        .filter(node -> NodeConditions.isShuttingDown(node) || NodeConditions.hasDiskFault(node))
                        .isEmpty()
                && !Dependencies.wasDownAtFailure(state, service, task);
    }

    private static FailedTask copyOf(ClusterState state, Task task) {
        TaskStatus.Builder status = task.getStatus().toBuilder().clearLastOutput();
        RunTimers.stopReason(state, task).ifPresent(status::setError);
        return FailedTask.newBuilder()
                .setTask(Task.newBuilder()
                        .setMeta(task.getMeta())
                        .setId(task.getId())
                        .setServiceId(task.getServiceId())
                        .setRevision(task.getRevision())
                        .setSlot(task.getSlot())
                        .setNodeId(task.getNodeId())
                        .setOnlyNodeId(task.getOnlyNodeId())
                        .setScheduledRun(task.getScheduledRun())
                        .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_SHUTDOWN))
                        .setStatus(status))
                .setImage(state.revision(task.getServiceId(), task.getRevision())
                        .map(revision -> revision.getTask().getContainer().getImage())
                        .orElse(""))
                .build();
    }

    private static boolean hasUnreported(FailureHistory history) {
        return history.getReportedCount() < history.getFailedCount();
    }

    private static long nextEventMillis(FailureHistory history) {
        return history.getReportedClockMillis() + history.getEventIntervalMillis();
    }

    /** True until the service has gone without an event for twice its interval, which resets the backoff. */
    private static boolean isFailing(FailureHistory history, long nowMillis) {
        return nowMillis < nextEventMillis(history) + history.getEventIntervalMillis();
    }

    private static long countFailingServices(ClusterState state, long nowMillis) {
        return state.services().stream()
                .filter(service -> isFailing(TaskFailures.of(state, service.getId()), nowMillis))
                .count();
    }

    private static FailureHistory reported(FailureHistory history, long failingServices, long nowMillis) {
        long backoff =
                isFailing(history, nowMillis) ? Math.min(2 * history.getEventIntervalMillis(), MAX_BACKOFF_MILLIS) : 0;
        return history.toBuilder()
                .setReportedCount(history.getFailedCount())
                .setReportedClockMillis(nowMillis)
                .setEventIntervalMillis(Math.max(backoff, failingServices * MIN_INTERVAL_MILLIS))
                .build();
    }

    /** Writes the newest revision first, so that no prefix of the plan loses the record. */
    private static void store(ClusterState state, Service service, FailureHistory history, Plan.Builder plan) {
        boolean newest = true;
        for (Revision revision : List.copyOf(state.revisionsOf(service.getId())).reversed()) {
            if (newest && !revision.getFailureHistory().equals(history)) {
                plan.put(revision.toBuilder().setFailureHistory(history).build());
            } else if (!newest && revision.hasFailureHistory()) {
                plan.put(revision.toBuilder().clearFailureHistory().build());
            }
            newest = false;
        }
    }
}
