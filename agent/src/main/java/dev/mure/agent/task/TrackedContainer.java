package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.task.TaskAction.Action;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Tracks a task's container from the results, failures and events of the runtime. Guarded by the lock of its
 * {@link TaskController}.
 */
final class TrackedContainer {

    private ContainerState state;
    /** The container as the runtime last returned it; its state may be stale. */
    private Optional<ExistingContainer> existing;
    /** True if the container was missing when it was to be started. Reset by the next start attempt. */
    private boolean neverRan;
    private Optional<TaskFailure> permanentFailure = Optional.empty();

    TrackedContainer(ContainerState state, Optional<ExistingContainer> existing) {
        this.state = state;
        this.existing = existing;
    }

    ContainerState state() {
        return state;
    }

    Optional<ExistingContainer> existing() {
        return existing;
    }

    ContainerHealth health() {
        return existing.map(ExistingContainer::health).orElseGet(ContainerHealth.None::new);
    }

    boolean neverRan() {
        return neverRan;
    }

    Optional<TaskFailure> permanentFailure() {
        return permanentFailure;
    }

    boolean isAbsent() {
        return state instanceof ContainerState.Absent;
    }

    boolean isRunning() {
        return state instanceof ContainerState.Running;
    }

    boolean mayBeRunning() {
        return isRunning() || state instanceof ContainerState.Unknown;
    }

    boolean hasRun() {
        return state instanceof ContainerState.Exited || state instanceof ContainerState.Lost;
    }

    /** Returns the container if it is running. */
    Optional<ContainerRef> running() {
        return existing.filter(_ -> isRunning()).map(ExistingContainer::container);
    }

    /** Records the container that the runtime returned. */
    void update(Optional<ExistingContainer> latest) {
        state = latest.map(ExistingContainer::state).orElseGet(ContainerState.Absent::new);
        existing = latest;
    }

    void setState(ContainerState latest) {
        state = latest;
    }

    /** Has no effect unless the container is running. */
    void setHealth(ContainerHealth latest) {
        if (isRunning()) {
            existing = existing.map(present -> present.withHealth(latest));
        }
    }

    /** Records that the container must not be started. */
    void reject(TaskFailure failure) {
        permanentFailure = Optional.of(failure);
    }

    /** Records the start of a call that creates or starts the container. */
    void onCallStarted(Action action) {
        state = new ContainerState.Unknown(); // If the call's result never arrives, query the runtime.
        neverRan &= action != Action.START;
    }

    /**
     * Handles the failure of a runtime call.
     *
     * @param retriesExhausted true if the engine has not recovered in time
     * @param reported supplies the container if it is known to run, although the engine does not respond
     */
    void onFailure(Action action, ContainerRuntimeException failure, boolean retriesExhausted,
            Supplier<Optional<ExistingContainer>> reported) {
        if (failure.kind() == ContainerRuntimeException.Kind.NO_SUCH_CONTAINER) {
            state = new ContainerState.Absent();
            existing = Optional.empty();
            neverRan |= action == Action.START;
            return;
        }
        boolean retryable = failure.kind() == ContainerRuntimeException.Kind.UNREACHABLE
                || failure.kind() == ContainerRuntimeException.Kind.NO_SUCH_NETWORK;
        switch (action) {
            case PREPARE, START -> {
                if (!retryable) {
                    state =
                            action == Action.PREPARE ? new ContainerState.Absent() : new ContainerState.Created();
                }
                if (!retryable || retriesExhausted) {
                    permanentFailure = Optional.of(TaskFailure.of(failure));
                }
            }
            case LOOK -> {
                Optional<ExistingContainer> alive = retryable ? reported.get() : Optional.empty();
                if (alive.isPresent()) {
                    state = alive.get().state();
                    existing = alive;
                } else if (retriesExhausted) {
                    permanentFailure = Optional.of(TaskFailure.of(failure));
                }
            }
            case STOP, REMOVE, WAIT -> {
                // Stopping and removing are retried indefinitely.
            }
        }
    }
}
