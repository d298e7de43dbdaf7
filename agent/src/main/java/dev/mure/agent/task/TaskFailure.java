package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.v1.FailureKind;

/**
 * Why a task can't run, and who is to blame.
 *
 * @param ofRegistry
 *            whether it is only that its image's registry is busy or out of reach
 */
record TaskFailure(String error, FailureKind kind, boolean ofRegistry) {

    TaskFailure(String error, FailureKind kind) {
        this(error, kind, false);
    }

    static TaskFailure of(ContainerRuntimeException failure) {
        return new TaskFailure(failure.reason(), switch (failure.kind()) {
            case IMAGE -> FailureKind.FAILURE_KIND_IMAGE;
            case APPLICATION -> FailureKind.FAILURE_KIND_APPLICATION;
            case INFRASTRUCTURE, REGISTRY, UNREACHABLE, NO_SUCH_CONTAINER, NO_SUCH_NETWORK ->
                    FailureKind.FAILURE_KIND_INFRASTRUCTURE;
        }, failure.kind() == ContainerRuntimeException.Kind.REGISTRY);
    }
}
