package dev.mure.manager.planning.stack;

import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Service;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.Task;
import java.util.Optional;

/** Relates a service's update to the deployments of stacks. */
public final class Deployments {

    private Deployments() {}

    /** Returns the stack whose latest deployment gave the service its current revision, and can be rolled back. */
    public static Optional<NamedObject> stackThatDeployed(ClusterState state, Service service) {
        return state.objects(KindCase.STACK).stream()
                .filter(stack -> !stack.getStack().getRemoved()
                        && !StackStates.isRollback(stack.getStack().getRollout())
                        && StackStates.rollbackTarget(stack.getStack())
                                .filter(deployment -> hasDeployed(deployment, service)).isPresent())
                .findFirst();
    }

    /** True if the deployment that gave the service its revision gives the other service a new one too, now or later. */
    public static boolean alsoUpdates(ClusterState state, Service service, Service other) {
        StackRollout deployment = stackThatDeployed(state, service)
                .flatMap(stack -> StackStates.rollbackTarget(stack.getStack()))
                .orElse(StackRollout.getDefaultInstance());
        return hasDeployed(deployment, other) || deployment.getStepsList().stream()
                .anyMatch(step -> step.getServiceName().equals(other.getName())
                        && step.getProgress() == StackStep.Progress.WAITING && !step.getNext().getKeepsTasks());
    }

    /** True if a stack of the service has changed any service since a state time, by a deployment or a rollback. */
    public static boolean hasMovedOn(ClusterState state, Service service, long sinceMillis) {
        for (NamedObject object : state.objects(KindCase.STACK)) {
            Stack stack = object.getStack();
            StackRollout latest = StackStates.isRollback(stack.getRollout())
                    ? stack.getRollout()
                    : StackStates.rollbackTarget(stack).orElse(stack.getRollout());
            if (latest.getStepsList().stream().anyMatch(step -> step.getServiceName().equals(service.getName()))
                    && latest.getStepsList().stream()
                            .anyMatch(step -> step.getTouched() && step.getClockMillis() >= sinceMillis)) {
                return true;
            }
        }
        return false;
    }

    /** True if the deployment that updates the service has been restarting another one since a state time. */
    public static boolean restartsAnotherService(ClusterState state, Service service, long sinceMillis) {
        StackRollout deployment = stackThatDeployed(state, service).map(stack -> stack.getStack().getRollout())
                .orElse(StackRollout.getDefaultInstance());
        for (StackStep step : deployment.getStepsList()) {
            boolean active = step.getProgress() == StackStep.Progress.UNDER_WAY || step.getClockMillis() >= sinceMillis;
            if (step.getTouched() && active && !step.getServiceName().equals(service.getName())
                    && state.serviceByName(step.getServiceName())
                            .filter(other -> !other.hasJob() && isRestarting(state, other, sinceMillis)).isPresent()) {
                return true;
            }
        }
        return false;
    }

    private static boolean isRestarting(ClusterState state, Service service, long sinceMillis) {
        for (Task task : state.tasksOfService(service.getId())) {
            if (EffectiveTaskState.fillsSlot(state, task)
                    && (!TaskStates.isRunning(task) || task.getStatus().getRunningClockMillis() >= sinceMillis)) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasDeployed(StackRollout deployment, Service service) {
        return deployment.getStepsList().stream().anyMatch(step -> step.getTouched()
                && step.getServiceName().equals(service.getName()) && step.getRevision() == service.getRevision()
                && step.getBefore().getRevision() != service.getRevision());
    }
}
