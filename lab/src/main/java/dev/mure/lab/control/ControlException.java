package dev.mure.lab.control;

import dev.mure.client.transport.FailureKind;
import dev.mure.client.transport.RpcException;

/** An error response of the Control API. */
public final class ControlException extends RuntimeException {

    private final int status;
    private final String code;
    private final FailureKind kind;

    private ControlException(RpcException error) {
        super(error.code().text() + ": " + error.getMessage());
        this.status = error.httpStatus();
        this.code = error.code().text();
        this.kind = FailureKind.of(error);
    }

    /** Returns an {@link IllegalStateException} instead if the response did not come from a manager. */
    static RuntimeException of(RpcException error) {
        return error.isFromManager()
                ? new ControlException(error)
                : new IllegalStateException(error.getMessage(), error);
    }

    /** Returns the HTTP status. */
    public int status() {
        return status;
    }

    /** Returns the Connect error code, for example {@code not_found}. */
    public String code() {
        return code;
    }

    /** Classifies the error for the retry policy. */
    public FailureKind kind() {
        return kind;
    }

    /** True if another manager, or the same one later, may succeed. Retry a write with the same request id. */
    public boolean isRetryable() {
        return kind != FailureKind.PERMANENT;
    }
}
