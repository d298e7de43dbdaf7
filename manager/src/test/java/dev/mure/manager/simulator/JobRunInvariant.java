package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.RunTimer;
import dev.mure.v1.Service;
import dev.mure.v1.SetRunTimer;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Checks that a job with restart condition none starts at most one process per run in each slot, or on each node if it
 * is global. Runs are derived from the users' changes, independently of the planners: every update starts a new run,
 * unless it changes only the placement. Also checks that no run times out early, or gets a task afterwards.
 */
final class JobRunInvariant {

    private record Run(String serviceId, long number) {}

    /**
     * @param generation the number of times that a scale-down has removed the slot
     */
    private record WorkItem(Run run, long scheduledRun, String slotKey, int generation) {}

    private record TimedRun(String serviceId, long run, long scheduledRun) {}

    /** Maps each service revision to the run that it belongs to. */
    private final Map<Run, Run> runByRevision = new HashMap<>();
    /** Runs whose restart condition was not none at some point. */
    private final Set<Run> repeatable = new HashSet<>();
    private final Map<String, Integer> generations = new HashMap<>();
    private final Map<String, WorkItem> workByTask = new HashMap<>();
    private final Map<WorkItem, String> startedTasks = new HashMap<>();
    private final Map<TimedRun, Long> firstTaskMillis = new HashMap<>();
    /** The run that has timed out, by service id. */
    private final Map<String, TimedRun> timedOut = new HashMap<>();

    void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        for (Mutation mutation : transaction.getMutationsList()) {
            switch (mutation.getKindCase()) {
                case PUT_REVISION -> track(before, mutation.getPutRevision());
                case CREATE_TASK -> {
                    track(after, mutation.getCreateTask());
                    checkCreation(after, mutation.getCreateTask());
                }
                case SET_RUN_TIMER -> checkTimer(after, mutation.getSetRunTimer());
                case SET_DESIRED_STATE -> before.task(mutation.getSetDesiredState().getTaskId())
                        .filter(task -> mutation.getSetDesiredState().getState() == TaskState.TASK_STATE_REMOVE
                                && hasExcessSlots(before, task.getServiceId()))
                        .ifPresent(task -> generations.merge(slotKey(task), 1, Integer::sum));
                default -> {}
            }
        }
    }

    private void track(ClusterState before, Revision revision) {
        Run revisionKey = new Run(revision.getServiceId(), revision.getNumber());
        Run run = runByRevision.containsKey(revisionKey)
                ? runByRevision.get(revisionKey)
                : before.service(revision.getServiceId())
                        .flatMap(before::currentRevision)
                        .filter(previous -> differInPlacementOnly(previous.getTask(), revision.getTask()))
                        .map(previous -> runByRevision.get(new Run(previous.getServiceId(), previous.getNumber())))
                        .orElse(revisionKey);
        runByRevision.put(revisionKey, run);
        if (revision.getTask().getRestart().getCondition() != RestartPolicy.Condition.NONE) {
            repeatable.add(run);
        }
    }

    private void track(ClusterState after, Task task) {
        if (after.service(task.getServiceId()).filter(Service::hasJob).isPresent()) {
            Run revisionKey = new Run(task.getServiceId(), task.getRevision());
            workByTask.put(task.getId(),
                    new WorkItem(runByRevision.getOrDefault(revisionKey, revisionKey), task.getScheduledRun(),
                            slotKey(task), generations.getOrDefault(slotKey(task), 0)));
        }
    }

    private void checkCreation(ClusterState after, Task task) {
        long run = ObservedRelease.run(after, task.getServiceId(), task.getRevision());
        TimedRun key = new TimedRun(task.getServiceId(), run, task.getScheduledRun());
        firstTaskMillis.putIfAbsent(key, after.clockMillis());
        if (timedOut.containsKey(task.getServiceId())) {
            Invariant.JOB_TIMEOUT.check(!key.equals(timedOut.get(task.getServiceId())),
                    "a run gets a task after its timeout", task);
        }
    }

    private void checkTimer(ClusterState after, SetRunTimer set) {
        RunTimer timer = set.getTimer();
        if (timer.getError().isEmpty()) {
            timedOut.remove(set.getServiceId());
            return;
        }
        TimedRun key = new TimedRun(set.getServiceId(), timer.getRun(), timer.getScheduledRun());
        timedOut.put(set.getServiceId(), key);
        after.service(set.getServiceId())
                .ifPresent(job -> Invariant.JOB_TIMEOUT.check(firstTaskMillis.getOrDefault(key,
                        Long.MAX_VALUE) <= after.clockMillis() - Durations.toMillis(job.getJob().getTimeout()),
                        "a run times out early", key));
    }

    private static boolean differInPlacementOnly(TaskSpec first, TaskSpec second) {
        return !first.getPlacement().equals(second.getPlacement())
                && first.toBuilder().clearPlacement().build().equals(second.toBuilder().clearPlacement().build());
    }

    private static boolean hasExcessSlots(ClusterState state, String serviceId) {
        return state.service(serviceId)
                .filter(service -> service.hasJob() && service.hasReplicated()
                        && ObservedSlot.existingOf(state, serviceId).size() > service.getReplicated().getReplicas())
                .isPresent();
    }

    private static String slotKey(Task task) {
        return task.getServiceId()
                + (task.getOnlyNodeId().isEmpty() ? "." + task.getSlot() : "@" + task.getOnlyNodeId());
    }

    /** Must be called when a process of the task starts. */
    void onProcessStarted(Task task) {
        WorkItem work = workByTask.get(task.getId());
        if (work != null && !repeatable.contains(work.run)) {
            Invariant.JOB_RUNS_ONCE.check(startedTasks.put(work, task.getId()) == null,
                    "a job without restarts starts twice", task);
        }
    }
}
