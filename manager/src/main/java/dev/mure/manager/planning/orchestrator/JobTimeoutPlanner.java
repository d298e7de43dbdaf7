package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.schedule.RunTimers;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.RunTimer;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Stops the run of a job that exceeds its timeout. The timer runs while the run has desired tasks. Work that is added
 * to a finished run, by a new node or by scaling up, therefore gets the whole timeout.
 */
final class JobTimeoutPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service job : changed.affectedServicesIn(state)) {
            if (!job.getRemoved() && (job.getJob().hasTimeout() || job.hasRunTimer())) {
                reconcile(state, job, nowMillis, plan);
            }
        }
        return plan.build();
    }

    private static void reconcile(ClusterState state, Service job, long nowMillis, Plan.Builder plan) {
        CurrentSpec current = new CurrentSpec(state, job);
        List<Task> desired = state.tasksOfService(job.getId()).stream()
                .filter(task -> TaskStates.isDesired(task) && current.isInCurrentRun(task)).toList();
        if (RunTimers.hasTimedOut(state, job) && !isFinished(state, job, current)) {
            stop(desired, plan);
            return;
        }
        if (!job.getJob().hasTimeout() || desired.isEmpty()) {
            if (job.hasRunTimer()) {
                plan.removeRunTimer(job.getId());
            }
            return;
        }
        RunTimer timer = RunTimers.ofCurrentRun(state, job).filter(running -> running.getError().isEmpty())
                .orElseGet(() -> newTimer(current, desired));
        long deadline = timer.getStartedClockMillis() + StateTime.millis(job.getJob().getTimeout());
        if (nowMillis >= deadline && awaitsTask(state, job, current)) {
            List<Slot> slots = ScheduledRuns.awaitedSlots(state, job);
            // The error comes first: a leader that finds only the stops would take the run for finished.
            plan.setRunTimer(job.getId(),
                    timer.toBuilder().setError(error(state, job, current, slots)).setSlots(slots.size()).build());
            stop(desired, plan);
            return;
        }
        if (!timer.equals(job.getRunTimer())) {
            plan.setRunTimer(job.getId(), timer);
        }
        if (nowMillis < deadline) {
            plan.wakeAt(TimerKey.service(job.getId()), deadline);
        }
    }

    /** False if all awaited tasks have terminated: the run is then over, or its next task follows in this round. */
    private static boolean awaitsTask(ClusterState state, Service job, CurrentSpec current) {
        return ScheduledRuns.awaitedSlots(state, job).stream().flatMap(slot -> slot.desiredTasks().stream())
                .anyMatch(task -> current.isInCurrentRun(task) && !TaskStates.isTerminal(task));
    }

    /** True if the run has done all its work after all: a task completed before its stop, or it was scaled down. */
    private static boolean isFinished(ClusterState state, Service job, CurrentSpec current) {
        long done = Slot.existingOf(state, job.getId()).stream()
                .filter(slot -> JobPlanner.isDone(state, slot, current)).count();
        return done >= (job.hasGlobal() ? job.getRunTimer().getSlots() : job.getReplicated().getReplicas());
    }

    /** A job may get its timeout in the middle of a run, so the timer starts with the oldest task in progress. */
    private static RunTimer newTimer(CurrentSpec current, List<Task> desired) {
        long started = Long.MAX_VALUE;
        for (Task task : desired) {
            TaskStatus status = task.getStatus();
            started = Math.min(started,
                    status.getRunningClockMillis() > 0 ? status.getRunningClockMillis() : status.getClockMillis());
        }
        return RunTimer.newBuilder().setRun(current.run()).setScheduledRun(current.scheduledRun())
                .setStartedClockMillis(started).build();
    }

    private static void stop(List<Task> tasks, Plan.Builder plan) {
        tasks.forEach(task -> JobPlanner.stop(task, plan));
    }

    /** Names the newest error too, because the run may have spent its time on retries or waiting for a node. */
    private static String error(ClusterState state, Service job, CurrentSpec current, List<Slot> slots) {
        Optional<String> lastError = slots.stream()
                .filter(slot -> !JobPlanner.isDone(state, slot, current))
                .flatMap(slot -> slot.tasks().stream())
                .filter(task -> current.isInCurrentRun(task) && !ScheduledRuns.errorOf(state, task).isEmpty())
                .max(Comparator.comparingLong(task -> task.getStatus().getVersion()))
                .map(task -> ScheduledRuns.errorOf(state, task));
        return "timed out after " + GoDuration.formatMillis(StateTime.millis(job.getJob().getTimeout()))
                + lastError.map(error -> "; last error: " + error).orElse("");
    }
}
