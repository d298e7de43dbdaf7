package dev.mure.manager.simulator;

import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.DesiredState;
import dev.mure.v1.FailedHook;
import dev.mure.v1.FailureKind;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.List;

/** A container of a simulated agent, with the last desired state received for it. */
final class SimulatedContainer {

    final Task task;
    final TaskSpec spec;
    final SimulatedImage image;
    FailureKind failure = FailureKind.FAILURE_KIND_NONE;
    /** True if the task waits for an unavailable registry, or has failed only because of one. */
    boolean registryUnavailable;
    TaskState state = TaskState.TASK_STATE_ACCEPTED;
    ProvisionalHealth health = ProvisionalHealth.NOT_PROVISIONAL;
    /** True while the primary command would succeed. */
    boolean leads;
    /** The result of that command's last run. */
    boolean primary;
    long roleQuery;
    long answeredRoleQuery;
    boolean unhealthy;
    ContainerStatus acknowledgedStatus = ContainerStatus.getDefaultInstance();
    DesiredState desired;
    /** The latest state that the managers are known to have recorded. */
    TaskState acknowledged = TaskState.TASK_STATE_ASSIGNED;
    /** Id of the operation in progress (prepare, start, stop); a newer one cancels the older. */
    long operationId;
    boolean stopping;
    /** The stop hooks of the latest assignment. */
    List<LifecycleHook> hooks = List.of();
    FailedHook failedHook = FailedHook.getDefaultInstance();
    boolean hooksBegun;
    /** True if a process was ever started. */
    boolean started;
    /** True if a host crash interrupted the operation in progress. */
    boolean interrupted;

    SimulatedContainer(Task task, TaskSpec spec) {
        this.task = task;
        this.spec = spec;
        this.image = SimulatedImage.of(imageReference());
        this.desired = task.getDesired();
    }

    String imageReference() {
        return spec.getContainer().getImage();
    }

    /** True if the container has a process. */
    boolean isAlive() {
        return state == TaskState.TASK_STATE_STARTING || state == TaskState.TASK_STATE_RUNNING;
    }

    boolean hasUnacknowledgedStatus() {
        return acknowledged != state || (isAlive() && !acknowledgedStatus.equals(status()));
    }

    ContainerStatus status() {
        ContainerStatus.Builder status = ContainerStatus.newBuilder();
        if (failedHook.getNumber() > 0) {
            status.setFailedHook(failedHook);
        }
        return status.setStarted(started).setProvisionalHealth(health).setHooksBegun(hooksBegun)
                .setPrimary(primary && isAlive()).setUnhealthy(unhealthy && isAlive())
                .setAnsweredRoleQuery(answeredRoleQuery).build();
    }

    boolean isTerminated() {
        return TaskStates.isTerminal(state);
    }

    boolean shouldRun() {
        return desired.getState() == TaskState.TASK_STATE_RUNNING;
    }

    boolean shouldStop() {
        return TaskStates.isBefore(TaskState.TASK_STATE_RUNNING, desired.getState());
    }
}
