package dev.mure.manager.planning.stack;

import dev.mure.manager.planning.schedule.RunTimers;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DeployedSettings;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.List;

/** Predicates on the current run of a job. */
public final class JobRuns {

    private JobRuns() {}

    /** True if all of a job's work is done. */
    public static boolean isFinished(ClusterState state, Service job) {
        List<Slot> slots = Slot.existingOf(state, job.getId());
        return slots.size() >= job.getReplicated().getReplicas() && !RunTimers.hasTimedOut(state, job)
                && slots.stream().allMatch(slot -> isFinished(state, job, slot));
    }

    public static boolean isFinished(ClusterState state, Service job, Slot slot) {
        CurrentSpec current = new CurrentSpec(state, job);
        return slot.tasks().stream()
                .anyMatch(task -> current.isInCurrentRun(task) && EffectiveTaskState.hasSucceeded(state, task));
    }

    /** True if the job is marked as unfinished, and neither that run nor a manually started run has finished since. */
    public static boolean isAbandoned(ClusterState state, Service job, DeployedSettings deployed) {
        return job.hasJob() && !job.hasScheduleStatus() && deployed.getUnfinishedRevision() > 0
                && !isFinished(state, job);
    }

    /** True if the next deployment with the job runs it even if it is unchanged. */
    public static boolean isOutstanding(ClusterState state, Service job, DeployedSettings deployed) {
        return isAbandoned(state, job, deployed)
                || (hasOnlyFailed(state, job) && ChangedServices.hasOtherContainer(state, job, deployed));
    }

    /**
     * True if the job has failed, does not run, and has never succeeded with its current container settings. A failed
     * repetition does not count, because many jobs succeed only once. Tasks are pruned oldest first, so only a retained
     * task of the first run proves that none has succeeded.
     */
    private static boolean hasOnlyFailed(ClusterState state, Service job) {
        if (!job.hasJob() || job.hasScheduleStatus() || isFinished(state, job) || isRunning(state, job)) {
            return false;
        }
        List<Long> revisions = state.revisionsOf(job.getId()).stream()
                .filter(revision -> hasCurrentContainer(state, job, revision)).map(Revision::getNumber).sorted()
                .toList();
        List<Task> tasks = state.tasksOfService(job.getId()).stream()
                .filter(task -> revisions.contains(task.getRevision())).toList();
        return tasks.stream().anyMatch(task -> task.getRevision() == revisions.getFirst() && TaskStates.hasFailed(task))
                && tasks.stream().noneMatch(task -> EffectiveTaskState.hasSucceeded(state, task));
    }

    private static boolean hasCurrentContainer(ClusterState state, Service job, Revision revision) {
        Revision current = state.currentRevision(job).orElseThrow();
        TaskSpec aligned = current.getTask().toBuilder().setContainer(revision.getTask().getContainer()).build();
        return Rotations.isSameRelease(state, job, revision.toBuilder().setTask(aligned).build(), current);
    }

    /** True if the revision belongs to the run that the settings mark as unfinished. A rotation continues that run. */
    public static boolean isInAbandonedRun(ClusterState state, Service job, long revision, DeployedSettings deployed) {
        long unfinished = deployed.getUnfinishedRevision();
        return job.hasJob() && unfinished > 0
                && CurrentSpec.run(state, job.getId(), unfinished) == CurrentSpec.run(state, job.getId(), revision);
    }

    /** True if a task of the job was observed starting and has not exited. */
    public static boolean hasStartedTask(ClusterState state, Service job) {
        return job.hasJob() && state.tasksOfService(job.getId()).stream().anyMatch(task -> isStarted(state, task));
    }

    public static boolean isStarted(ClusterState state, Task task) {
        return EffectiveTaskState.mayBeRunning(state, task)
                && !TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_STARTING);
    }

    /**
     * True if stopping the job could interrupt work. An agent may have started a task that it has not reported yet. A
     * retry that waits for its delay, or a task that waits for a node or a registry, has no work to lose.
     */
    public static boolean isRunning(ClusterState state, Service job) {
        return job.hasJob() && state.tasksOfService(job.getId()).stream().anyMatch(task -> isStarted(state, task)
                || (EffectiveTaskState.fillsSlot(state, task) && !EffectiveTaskState.isUnassigned(task)
                        && task.getStatus().getError().isEmpty()
                        && !EffectiveTaskState.isWaitingForRegistry(task)
                        && (!task.hasRestart() || EffectiveTaskState.mayBeRunning(state, task))));
    }
}
