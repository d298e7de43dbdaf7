package dev.mure.manager.planning.stack.steps;

import dev.mure.manager.planning.rollout.UpdatePolicy;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.StackOrder;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.Service;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import dev.mure.v1.StackStepOrBuilder;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Holds back the steps that would interrupt a running job: the job's own step, and the steps of the services that it
 * depends on, such as its database. In a rollback the services that depend on the job wait too; in a deployment they
 * wait anyway.
 */
public final class JobWaits {

    private final ClusterState state;
    private final List<StackStep> steps;
    /** The job that holds back each step, by service name. */
    private final SortedMap<String, String> blockingJobs = new TreeMap<>();

    JobWaits(ClusterState state, StackRolloutOrBuilder rollout, long nowMillis) {
        this.state = state;
        this.steps = List.copyOf(rollout.getStepsList());
        boolean rollback = StackStates.isRollback(rollout);
        for (StackStep job : steps) {
            // A deployment fails at the deadline; a rollback proceeds.
            if (isRunning(job, rollout.getFailedService()) && !(rollback && isOverdue(job, nowMillis))) {
                hold(job, rollback);
            }
        }
    }

    /** True if the wait for the job has reached its deadline. */
    public static boolean isOverdue(StackStepOrBuilder job, long nowMillis) {
        return job.getWaitDeadlineClockMillis() > 0 && nowMillis >= job.getWaitDeadlineClockMillis();
    }

    /** True if the job cannot start until a volume has been moved or restored. Its deadline rests meanwhile. */
    public boolean awaitsMove(String job) {
        MoveFence moves = new MoveFence(state);
        return state.serviceByName(job).stream().flatMap(service -> state.tasksOfService(service.getId()).stream())
                .anyMatch(task -> TaskStates.isDesired(task) && !EffectiveTaskState.mayBeRunning(state, task)
                        && moves.awaitedBy(task).isPresent());
    }

    /** Returns the name of the running job that the step must wait for, if any. */
    Optional<String> blockingJob(StackStep step) {
        return Optional.ofNullable(blockingJobs.get(step.getServiceName()));
    }

    /**
     * Returns the deadline of a wait that begins now. Jobs have no update policy, so the policies of the services that
     * depend on the job determine it.
     */
    public long deadline(StackStep job, long nowMillis) {
        return steps.stream()
                .filter(step -> step.getDependsOnList().contains(job.getServiceName()))
                .mapToLong(step -> deadline(policy(step), nowMillis))
                .max()
                .orElseGet(() -> deadline(UpdateConfig.getDefaultInstance(), nowMillis));
    }

    private static long deadline(UpdateConfig policy, long nowMillis) {
        return new UpdatePolicy(SpecDefaults.complete(policy), 1, 0).progressDeadline(nowMillis);
    }

    private UpdateConfig policy(StackStep step) {
        return step.hasNext()
                ? step.getNext().getSpec().getUpdate()
                : state.serviceByName(step.getServiceName()).map(Service::getUpdate)
                        .orElse(UpdateConfig.getDefaultInstance());
    }

    /** The failed job may have failed by never starting, so only its started tasks are waited for. */
    private boolean isRunning(StackStep step, String failedService) {
        return state.serviceByName(step.getServiceName())
                .filter(job -> job.getName().equals(failedService)
                        ? JobRuns.hasStartedTask(state, job)
                        : JobRuns.isRunning(state, job))
                .isPresent();
    }

    private void hold(StackStep job, boolean rollback) {
        Set<String> blocked = StackOrder.dependencies(steps, job);
        boolean stopsJob = job.getProgress() == Progress.WAITING && !job.getNext().getKeepsTasks();
        if (stopsJob && rollback) {
            blocked.addAll(dependents(job));
        } else if (stopsJob) {
            // The new compose files no longer show whether the old job needs a service that is being pruned.
            steps.stream().filter(StackStep::getGoes).map(StackStep::getServiceName).forEach(blocked::add);
        }
        if (stopsJob) {
            blocked.add(job.getServiceName());
        }
        steps.stream()
                .filter(step -> step.getProgress() == Progress.WAITING && !step.getNext().getKeepsTasks())
                .map(StackStep::getServiceName)
                // A service that does not exist yet can't interrupt anything.
                .filter(name -> blocked.contains(name) && (rollback || state.serviceByName(name).isPresent()))
                .forEach(name -> blockingJobs.putIfAbsent(name, job.getServiceName()));
    }

    private Set<String> dependents(StackStep job) {
        Set<String> names = new TreeSet<>(List.of(job.getServiceName()));
        for (StackStep step : steps) {
            if (step.getDependsOnList().stream().anyMatch(names::contains)) {
                names.add(step.getServiceName());
            }
        }
        return names;
    }
}
