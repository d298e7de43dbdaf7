package dev.mure.cli.connect;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.client.transport.FailureKind;
import dev.mure.client.transport.RpcException;
import dev.mure.v1.Denial;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** An error response of the Control API. Ends the command unless the command handles its code. */
public final class ControlApiException extends CommandException {
    private final Code code;
    private final transient List<RpcException.Detail> details;

    public ControlApiException(Code code, String message) {
        this(code, message, List.of());
    }

    private ControlApiException(Code code, String message, List<RpcException.Detail> details) {
        super(switch (code) {
            case UNAVAILABLE -> ExitCode.UNREACHABLE;
            case DEADLINE_EXCEEDED, UNKNOWN -> ExitCode.OUTCOME_UNKNOWN;
            default -> ExitCode.FAILURE;
        }, message);
        this.code = code;
        this.details = details;
    }

    public ControlApiException(RpcException error) {
        this(error.code(), describe(error), error.details());
    }

    private static String describe(RpcException error) {
        return error.code() == Code.UNIMPLEMENTED && error.isFromManager()
                ? "the manager does not support this request (" + error.getMessage() + "): upgrade the managers"
                : error.getMessage();
    }

    public Code code() {
        return code;
    }

    /** Returns the parts of a refusal; empty if it has none. */
    public Optional<Denial> denial() {
        for (RpcException.Detail detail : details) {
            if (detail.type().equals("mure.v1.Denial")) {
                try {
                    return Optional.of(Denial.parseFrom(Base64.getDecoder().decode(detail.value())));
                } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
                    return Optional.empty();
                }
            }
        }
        return Optional.empty();
    }

    /** Throws a permanent error as this class, and returns any other failure for the caller to throw and retry. */
    static IOException requireRetryable(IOException failure) {
        if (failure instanceof RpcException error && FailureKind.of(error) == FailureKind.PERMANENT) {
            throw new ControlApiException(error);
        }
        return failure;
    }
}
