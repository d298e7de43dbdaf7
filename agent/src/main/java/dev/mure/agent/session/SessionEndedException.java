package dev.mure.agent.session;

import dev.mure.node.ReconnectSchedule.Failure;
import dev.mure.trust.TrustFailureReason;
import io.grpc.Status;
import java.util.Optional;

/**
 * Signals that the stream to a manager has ended. The agent may try another manager, unless the cluster has rejected
 * it.
 */
final class SessionEndedException extends Exception {

    private static final long serialVersionUID = 1L;

    private final boolean rejected;
    private final boolean refusedAsClone;
    private final String reason;
    private final Failure failure;

    SessionEndedException(String reason) {
        this(reason, Failure.REFUSED);
    }

    SessionEndedException(String reason, Failure failure) {
        super(reason);
        this.failure = failure;
        this.reason = reason;
        this.rejected = false;
        this.refusedAsClone = false;
    }

    SessionEndedException(Status status) {
        super(status.toString(), status.getCause());
        this.reason = describe(status);
        this.failure = Failure.REFUSED;
        this.rejected = status.getCode() == Status.Code.FAILED_PRECONDITION
                || status.getCode() == Status.Code.PERMISSION_DENIED;
        this.refusedAsClone = status.getCode() == Status.Code.ALREADY_EXISTS;
    }

    String reason() {
        return reason;
    }

    Failure failure() {
        return failure;
    }

    /** Returns true if the manager has permanently rejected this agent. */
    boolean isRejected() {
        return rejected;
    }

    /** Returns true if the node belongs to another agent, until a user gives it to this one. */
    boolean isRefusedAsClone() {
        return refusedAsClone;
    }

    private static String describe(Status status) {
        Throwable cause = status.getCause();
        Optional<String> trustFailure = TrustFailureReason.find(cause);
        if (trustFailure.isPresent()) {
            return trustFailure.get();
        }
        // Keep only the first line: the details that gRPC appends are of no use to a user.
        String detail = Optional.ofNullable(status.getDescription())
                .flatMap(description -> description.lines().findFirst())
                .map(line -> ": " + line)
                .orElse("");
        return status.getCode() + detail + (cause == null ? "" : " (" + cause.getMessage() + ")");
    }
}
