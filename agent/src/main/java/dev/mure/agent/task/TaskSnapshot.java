package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.v1.TaskState;
import java.util.Optional;

/**
 * The state of one task at one moment: the complete input of {@link TaskStateMachine}.
 *
 * @param desired the latest desired state; {@code TASK_STATE_NEW} before the first assignment
 * @param observed the most advanced state that was reported or that the managers have
 * @param neverRan true if the container was already missing when it was to be started
 * @param health the container's health; retained after its exit
 * @param mayStart true if no other task has to terminate first
 * @param failure the reason why preparing or starting failed permanently
 */
record TaskSnapshot(TaskState desired, TaskState observed, ContainerState container, boolean neverRan,
        ContainerHealth health, boolean mayStart, Optional<TaskFailure> failure) {

    boolean isTerminal() {
        return TaskStateOrder.isTerminal(observed);
    }
}
