package dev.mure.manager.planning.stack.steps;

import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.rollout.UpdatePolicy;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.QuietSlots;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackStep;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.Optional;

/**
 * Holds back the steps that would start tasks while a dependency has passed only early health checks. Many checks pass
 * before their program is ready, and rely on the engine's first interval to cover the rest of its start.
 */
final class ProvisionalDependencies {

    /** A task that still passes after this time is trusted without the engine's check. */
    private static final long MAX_PASSING_MILLIS = 60_000;

    private final ClusterState state;
    private final long deploymentIndex;
    private final long nowMillis;

    ProvisionalDependencies(ClusterState state, StackRolloutOrBuilder rollout, long nowMillis) {
        this.state = state;
        this.deploymentIndex = rollout.getIndex();
        this.nowMillis = nowMillis;
    }

    /** True if the waiting step will start a task. */
    boolean startsTasks(StackStep step) {
        ServiceVersion next = step.getNext();
        ReplicatedMode mode = next.getSpec().getReplicated();
        if (step.getGoes() || next.getSpec().hasSchedule() || (mode.hasReplicas() && mode.getReplicas() == 0)) {
            return false;
        }
        Optional<Service> service = state.serviceByName(step.getServiceName());
        return service.isEmpty() || !next.getKeepsTasks()
                || mode.getReplicas() > service.get().getReplicated().getReplicas()
                || JobRuns.isAbandoned(state, service.get(), step.getDeployed())
                || state.rollout(service.get().getId()).filter(RolloutStates::isPaused).isPresent();
    }

    /** True if the dependents of a finished step must still wait. */
    boolean isAwaited(StackStep dependency) {
        Optional<Service> service = serviceOf(dependency);
        if (service.isEmpty()) {
            return false;
        }
        boolean mustPass = mustPass(dependency, service.get());
        for (Task task : state.tasksOfService(service.get().getId())) {
            long runningSince = task.getStatus().getRunningClockMillis();
            // Without a deadline, later restarts must not prolong the wait.
            boolean counts = mustPass || runningSince <= dependency.getClockMillis()
                    || task.getMeta().getCreatedVersion() <= deploymentIndex;
            if (counts && TaskStates.isProvisional(task) && EffectiveTaskState.fillsSlot(state, task)
                    && nowMillis < runningSince + MAX_PASSING_MILLIS) {
                return true;
            }
        }
        return mustPass && failingTask(service.get()).isPresent();
    }

    /** Returns the failure of a finished step whose early pass has not lasted, once its start deadline has passed. */
    Optional<StepStatus> failure(StackStep dependency) {
        return serviceOf(dependency)
                .filter(service -> mustPass(dependency, service) && nowMillis >= UpdatePolicy
                        .of(service, service.getUpdate(), 1).startDeadline(dependency.getClockMillis()))
                .flatMap(this::failingTask)
                .map(task -> StepStatus.failed(SlotName.of(state, task)
                        + " passed its health check at first, but is not healthy at its start deadline"));
    }

    private Optional<Service> serviceOf(StackStep step) {
        return state.serviceByName(step.getServiceName()).filter(service -> !service.hasJob());
    }

    /** True if the deployment has started the service's tasks, and tolerates no failure of them. */
    private static boolean mustPass(StackStep step, Service service) {
        return step.getTouched() && StackRollbackPlan.startedRun(step, service)
                && service.getUpdate().getFailureAction() != UpdateConfig.FailureAction.CONTINUE
                && service.getUpdate().getMaxFailureRatio() == 0;
    }

    /** Finds a provisional task that fails its check, or that has failed and whose replacement does not run yet. */
    private Optional<Task> failingTask(Service service) {
        for (Slot slot : QuietSlots.of(state, service).others()) {
            Optional<Task> failing = slot.tasks().reversed().stream()
                    .filter(task -> task.getStatus().getRunningClockMillis() > 0).findFirst()
                    .filter(task -> TaskStates.failsAfterEarlyPass(task)
                            || (TaskStates.isProvisional(task) && TaskStates.hasFailed(task)));
            if (failing.isPresent()) {
                return failing;
            }
        }
        return Optional.empty();
    }
}
