package dev.mure.manager.state.events;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.FailedTask;
import dev.mure.v1.FailureHistory;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the record of a service's failed tasks. */
public final class TaskFailures {

    /** The action of a service's event for failed tasks. Docker has no such event. */
    public static final String EVENT_ACTION = "task-failed";

    /** By default, agents keep the log of a task for as long. */
    private static final Duration RETENTION = Duration.ofDays(7);

    private TaskFailures() {}

    /** Returns the service's record; the default instance if no task has failed. */
    public static FailureHistory of(ClusterState state, String serviceId) {
        FailureHistory history = FailureHistory.getDefaultInstance();
        for (Revision revision : state.revisionsOf(serviceId)) {
            if (revision.hasFailureHistory()) {
                history = revision.getFailureHistory();
            }
        }
        return history;
    }

    /** True if the revision is new, or differs from the earlier state's in more than the service's records. */
    public static boolean hasOtherChanges(ClusterState before, Revision revision) {
        return before.revision(revision.getServiceId(), revision.getNumber())
                .filter(old -> withoutRecord(old).equals(withoutRecord(revision))).isEmpty();
    }

    private static Revision withoutRecord(Revision revision) {
        return revision.toBuilder().clearMeta().clearFailureHistory().clearBindRecord().clearMountClasses().build();
    }

    /** Returns the failed tasks that have left the task history, but whose nodes retain their logs; oldest first. */
    public static List<FailedTask> retained(ClusterState state, String serviceId, long nowMillis) {
        return recent(state, serviceId, nowMillis).stream()
                .filter(failed -> state.task(failed.getTask().getId()).isEmpty()
                        && state.node(failed.getTask().getNodeId()).isPresent())
                .toList();
    }

    /** Returns a task's predecessor. A short task history prunes it at once, but the record may have a copy. */
    public static Optional<Task> predecessorOf(ClusterState state, Task task) {
        return state.task(task.getPredecessorId()).or(() -> {
            FailureHistory history = of(state, task.getServiceId());
            return Stream.concat(history.getRetainedList().stream(), Stream.of(history.getNewest()))
                    .filter(failed -> failed.hasTask() && failed.getTask().getId().equals(task.getPredecessorId()))
                    .map(FailedTask::getTask).findFirst();
        });
    }

    /** Returns the last failed tasks of the past week that had started, oldest first. */
    public static List<FailedTask> recent(ClusterState state, String serviceId, long nowMillis) {
        return of(state, serviceId).getRetainedList().stream()
                .filter(failed -> nowMillis - failed.getTask().getStatus().getClockMillis() < RETENTION.toMillis())
                .toList();
    }
}
