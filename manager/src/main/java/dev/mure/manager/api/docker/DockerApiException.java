package dev.mure.manager.api.docker;

import dev.mure.docker.InvalidFieldException;
import io.grpc.Status;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;

/** An error response with the same message as Docker Engine's, because clients match on the message text. */
public final class DockerApiException extends Exception {

    private static final long serialVersionUID = 1;

    private final int status;

    DockerApiException(int status, String message) {
        super(message);
        this.status = status;
    }

    /** Converts an error status of the Control API. */
    public static DockerApiException of(Status status) {
        String description = Objects.requireNonNullElse(status.getDescription(), "");
        return switch (status.getCode()) {
            case NOT_FOUND -> new DockerApiException(404, description);
            // A version conflict: the object changed after it was read. Clients recognize this error by its text.
            case ABORTED -> new DockerApiException(500, "rpc error: code = Unknown desc = " + description);
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> rpcError(400, status.getCode(), description);
            case UNAUTHENTICATED -> rpcError(401, status.getCode(), description);
            case PERMISSION_DENIED -> rpcError(403, status.getCode(), description);
            case ALREADY_EXISTS -> rpcError(409, status.getCode(), description);
            case RESOURCE_EXHAUSTED -> rpcError(429, status.getCode(), description);
            case UNIMPLEMENTED -> rpcError(501, status.getCode(), description);
            case UNAVAILABLE -> rpcError(503, status.getCode(), description);
            case OK, CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, INTERNAL, DATA_LOSS ->
                    rpcError(500, status.getCode(), description);
        };
    }

    static DockerApiException of(InvalidFieldException e) {
        return new DockerApiException(400, "invalid JSON: " + e.getMessage());
    }

    private static DockerApiException rpcError(int httpStatus, Status.Code code, String description) {
        String name = Arrays.stream(code.name().split("_"))
                .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining());
        return new DockerApiException(httpStatus, "rpc error: code = " + name + " desc = " + description);
    }

    /** Returns the HTTP status code. */
    public int status() {
        return status;
    }
}
