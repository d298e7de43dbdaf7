package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.Slot;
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
 * Every fifth service runs to its end. I21: none of its runs is lost, and none is repeated that is known to have done its work; no more of them
 * are at work at a time than was asked for.
 */
final class SimulatedJobs {

    private static final int MOST_AT_ONCE = 3;

    private final Random random;

    /** It draws for itself, so that the other histories do not depend on it. */
    SimulatedJobs(long seed) {
        random = new Random(~seed);
    }

    /** Makes a job of a new service, maybe. */
    void ask(Service.Builder service, TaskSpec.Builder spec) {
        if (random.nextInt(5) > 0) {
            return;
        }
        service.setJob(Job.newBuilder().setMaxConcurrent(service.hasGlobal() ? 0 : 1 + random.nextInt(MOST_AT_ONCE)));
        spec.getContainerBuilder()
                .setImage((random.nextInt(4) == 0 ? SimulatedImage.FLAPS : SimulatedImage.COMPLETES).tagged(0));
        if (random.nextBoolean()) {
            spec.getRestartBuilder().setCondition(RestartPolicy.Condition.NONE);
        }
        settle(service, spec);
    }

    /** Whether the user now does something that concerns where a job runs. */
    boolean isDisturbed(Service service) {
        return service.hasJob() && random.nextBoolean();
    }

    /** What the managers make of any spec of a job. */
    static void settle(Service.Builder service, TaskSpec.Builder spec) {
        if (service.hasJob()) {
            service.setUpdate(UpdateConfig.getDefaultInstance()).setRollback(UpdateConfig.getDefaultInstance())
                    .clearMaxUnavailable();
            if (spec.getRestart().getCondition() == RestartPolicy.Condition.ANY) {
                spec.getRestartBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE);
            }
        }
    }

    /** A task of it was told to run. */
    static void mayStart(ClusterState after, Service service, Task task) {
        CurrentSpec current = new CurrentSpec(after, service);
        assertThat(after.tasksOfSlot(service.getId(), task.getSlot()))
                .as("starts " + TraceText.task(task) + " though the slot has done its work")
                .noneMatch(other -> (current.isInCurrentRun(task)
                        ? current.isInCurrentRun(other)
                        : other.getRevision() == task.getRevision())
                        && EffectiveTaskState.hasSucceeded(after, other));
        long atWork = Slot.existingOf(after, service.getId())
                .stream()
                .filter(slot -> slot.desiredTasks().stream().anyMatch(current::isInCurrentRun))
                .count();
        if (service.hasReplicated()) {
            assertThat(atWork).as("slots at work with " + TraceText.task(task))
                    .isLessThanOrEqualTo(service.getJob().getMaxConcurrent());
        }
    }

    /** Long after the last fault everything that can end well has. */
    static void inspect(ClusterState state, Service service, List<String> problems) {
        List<Slot> slots = Slot.existingOf(state, service.getId());
        CurrentSpec current = new CurrentSpec(state, service);
        boolean completes = state.currentRevision(service)
                .filter(revision -> SimulatedImage
                        .of(revision.getTask().getContainer().getImage()) == SimulatedImage.COMPLETES)
                .isPresent();
        long open = slots.stream().filter(slot -> !slot.desiredTasks().isEmpty()).count();
        if (service.hasReplicated() && open == 0 && slots.size() != service.getReplicated().getReplicas()) {
            problems.add("job " + service.getId() + " has " + slots.size() + " slots");
        }
        for (Slot slot : slots) {
            boolean waits = slot.desiredTasks().stream().anyMatch(
                    task -> EffectiveTaskState.isUnassigned(task) || EffectiveTaskState.isLost(state, task));
            boolean over = slot.desiredTasks().isEmpty();
            if (completes && !over && !waits) {
                problems.add("job " + service.getId() + "." + slot.number() + " is not done");
            }
            boolean hasItsTurnAhead = service.hasReplicated() && open >= service.getJob().getMaxConcurrent()
                    && slot.tasks().stream().noneMatch(current::isInCurrentRun);
            boolean done = isDone(state, service, slot.number());
            boolean mayStayUndone = slot.lastDesired()
                    .filter(task -> current.isInCurrentRun(task) && mayStayUndone(state, task))
                    .isPresent();
            if (over && !hasItsTurnAhead && !done && !mayStayUndone) {
                problems.add("job " + service.getId() + "." + slot.number() + " was given up");
            }
        }
    }

    /** What is left of the run before, and repeats of a run that has got done after all. */
    static boolean mayStop(ClusterState state, Service service, Task task) {
        return service.hasJob()
                && (!new CurrentSpec(state, service).isInCurrentRun(task) || isDone(state, service, task.getSlot()));
    }

    private static boolean isDone(ClusterState state, Service service, int slot) {
        return state.tasksOfSlot(service.getId(), slot)
                .stream()
                .anyMatch(task -> new CurrentSpec(state, service).isInCurrentRun(task)
                        && EffectiveTaskState.hasSucceeded(state, task));
    }

    private static boolean mayStayUndone(ClusterState state, Task task) {
        RestartPolicy policy = EffectiveTaskState.restartPolicy(state, task);
        return policy.getCondition() == RestartPolicy.Condition.NONE || policy.getMaxAttempts() > 0;
    }
}
