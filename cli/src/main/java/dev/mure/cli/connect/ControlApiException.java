package dev.mure.cli.connect;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.client.transport.FailureKind;
import dev.mure.client.transport.RpcException;
import java.io.IOException;

/** An error response of the Control API. Ends the command unless the command handles its code. */
public final class ControlApiException extends CommandException {
    private final Code code;

    public ControlApiException(Code code, String message) {
        super(switch (code) {
            case UNAVAILABLE -> ExitCode.UNREACHABLE;
            case DEADLINE_EXCEEDED, UNKNOWN -> ExitCode.OUTCOME_UNKNOWN;
            default -> ExitCode.FAILURE;
        }, message);
        this.code = code;
    }

    public ControlApiException(RpcException error) {
        this(error.code(), error.getMessage());
    }

    public Code code() {
        return code;
    }

    /** Throws a permanent error as this class, and returns any other failure for the caller to throw and retry. */
    static IOException requireRetryable(IOException failure) {
        if (failure instanceof RpcException error && FailureKind.of(error) == FailureKind.PERMANENT) {
            throw new ControlApiException(error);
        }
        return failure;
    }
}
