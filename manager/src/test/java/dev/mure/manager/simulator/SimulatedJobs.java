package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Job;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Random;

/**
 * Turns every fifth service into a job. Checks that no run is lost, no run that is known to have succeeded is repeated,
 * and the requested concurrency is not exceeded.
 */
final class SimulatedJobs {

    private static final int MAX_CONCURRENT = 3;
    private static final int MAX_TIMEOUT_MILLIS = 20_000;

    private final Random random;

    /** Uses its own random source, so that other histories do not depend on it. */
    SimulatedJobs(long seed) {
        random = new Random(~seed);
    }

    /** Randomly turns a new service into a job. */
    void randomize(Service.Builder service, TaskSpec.Builder spec) {
        if (random.nextInt(5) > 0) {
            return;
        }
        service.setJob(Job.newBuilder().setMaxConcurrent(service.hasGlobal() ? 0 : 1 + random.nextInt(MAX_CONCURRENT)));
        spec.getContainerBuilder()
                .setImage((random.nextInt(4) == 0 ? SimulatedImage.FLAPS : SimulatedImage.COMPLETES).tagged(0));
        if (random.nextBoolean()) {
            spec.getRestartBuilder().setCondition(RestartPolicy.Condition.NONE);
        }
        if (random.nextInt(3) == 0) {
            service.getJobBuilder().setTimeout(Durations.fromMillis(random.nextInt(1_000, MAX_TIMEOUT_MILLIS)));
        }
        normalize(service, spec);
    }

    /** True if the user's next action should affect the placement of this job. */
    boolean shouldDisrupt(Service service) {
        return service.hasJob() && random.nextBoolean();
    }

    /** Normalizes a job's spec as the managers do. */
    static void normalize(Service.Builder service, TaskSpec.Builder spec) {
        if (service.hasJob()) {
            service.setUpdate(UpdateConfig.getDefaultInstance()).setRollback(UpdateConfig.getDefaultInstance())
                    .clearMaxUnavailable();
            if (spec.getRestart().getCondition() == RestartPolicy.Condition.ANY) {
                spec.getRestartBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE);
            }
        }
    }

    /** Checks a job task that has just received desired state RUNNING. */
    static void checkStart(ClusterState after, Service service, Task task) {
        ObservedRelease current = new ObservedRelease(after, service);
        boolean completed = after.tasksOfSlot(service.getId(), task.getSlot()).stream()
                .filter(other -> ObservedTasks.hasSucceeded(after, other))
                .anyMatch(other -> current.isInCurrentRun(task)
                        ? current.isInCurrentRun(other)
                        : other.getRevision() == task.getRevision()
                                && other.getScheduledRun() == task.getScheduledRun());
        Invariant.JOB_RUNS_ONCE.check(!completed, "a completed slot starts again", task);
        long activeSlots = ObservedSlot.existingOf(after, service.getId())
                .stream()
                .filter(slot -> slot.desiredTasks().stream().anyMatch(current::isInCurrentRun))
                .count();
        if (service.hasReplicated()) {
            Invariant.JOB_CONCURRENCY.check(activeSlots <= service.getJob().getMaxConcurrent(),
                    "too many slots are active", task);
        }
    }

    /** Adds the problems that remain at quiescence, when every slot that can succeed must have succeeded. */
    static void inspect(ClusterState state, Service service, boolean hadOtherRestartPolicy, List<String> problems) {
        List<ObservedSlot> slots = ObservedSlot.existingOf(state, service.getId());
        ObservedRelease current = new ObservedRelease(state, service);
        boolean completes = completes(state, service, service.getRevision());
        long activeSlots = slots.stream().filter(slot -> !slot.desiredTasks().isEmpty()).count();
        if (service.getJob().hasTimeout() && activeSlots > 0) {
            problems.add("job " + service.getId() + " outlasts its timeout");
        }
        if (current.hasTimedOut()) {
            return;
        }
        if (service.hasReplicated() && activeSlots == 0 && slots.size() != service.getReplicated().getReplicas()) {
            problems.add("job " + service.getId() + " has " + slots.size() + " slots");
        }
        for (ObservedSlot slot : slots) {
            boolean waiting = slot.desiredTasks().stream().anyMatch(
                    task -> ObservedTasks.isUnassigned(task) || ObservedTasks.isLost(state, task));
            boolean finished = slot.desiredTasks().isEmpty();
            // An update of a scheduled job does not stop a task of the run in progress, whose image may never exit.
            boolean keepsEndlessTask = service.hasScheduleStatus() && slot.desiredTasks().stream()
                    .anyMatch(task -> current.isInCurrentRun(task) && !completes(state, service, task.getRevision()));
            if (completes && !finished && !waiting && !keepsEndlessTask) {
                problems.add("job " + service.getId() + "." + slot.number() + " is not done");
            }
            boolean queued = service.hasReplicated() && activeSlots >= service.getJob().getMaxConcurrent()
                    && slot.tasks().stream().noneMatch(current::isInCurrentRun);
            boolean done = isDone(state, service, slot.number());
            boolean mayRemainIncomplete = slot.lastDesired()
                    .filter(task -> current.isInCurrentRun(task)
                            && (hadOtherRestartPolicy || mayRemainIncomplete(state, task)))
                    .isPresent();
            if (finished && !queued && !done && !mayRemainIncomplete) {
                problems.add("job " + service.getId() + "." + slot.number() + " was abandoned");
            }
        }
    }

    private static boolean completes(ClusterState state, Service job, long revision) {
        return state.revision(job.getId(), revision)
                .map(found -> SimulatedImage.of(found.getTask().getContainer().getImage()))
                .filter(SimulatedImage.COMPLETES::equals)
                .isPresent();
    }

    /** True if the task belongs to a run that is over, or is a retry in a slot that has succeeded after all. */
    static boolean mayStop(ClusterState state, Service service, Task task) {
        ObservedRelease current = new ObservedRelease(state, service);
        return service.hasJob() && (!current.isInCurrentRun(task) || current.isIdle()
                || current.hasTimedOut() || isDone(state, service, task.getSlot()));
    }

    private static boolean isDone(ClusterState state, Service service, int slot) {
        return state.tasksOfSlot(service.getId(), slot)
                .stream()
                .anyMatch(task -> new ObservedRelease(state, service).isInCurrentRun(task)
                        && ObservedTasks.hasSucceeded(state, task));
    }

    private static boolean mayRemainIncomplete(ClusterState state, Task task) {
        RestartPolicy policy = ObservedTasks.spec(state, task).getRestart();
        return policy.getCondition() == RestartPolicy.Condition.NONE || policy.getMaxAttempts() > 0;
    }
}
