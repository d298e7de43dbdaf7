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
        String line = Objects.requireNonNullElse(status.getDescription(), "");
        return switch (status.getCode()) {
            case NOT_FOUND -> new DockerApiException(404, line);
            // A version conflict: the object changed after it was read. Clients recognize this error by its text.
            case ABORTED -> new DockerApiException(500, "rpc error: code = Unknown desc = " + line);
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> wrapped(400, status.getCode(), line);
            case UNAUTHENTICATED -> wrapped(401, status.getCode(), line);
            case PERMISSION_DENIED -> wrapped(403, status.getCode(), line);
            case ALREADY_EXISTS -> wrapped(409, status.getCode(), line);
            case RESOURCE_EXHAUSTED -> wrapped(429, status.getCode(), line);
            case UNIMPLEMENTED -> wrapped(501, status.getCode(), line);
            case UNAVAILABLE -> wrapped(503, status.getCode(), line);
            case OK, CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, INTERNAL, DATA_LOSS -> wrapped(500, status.getCode(), line);
        };
    }

    static DockerApiException of(InvalidFieldException e) {
        return new DockerApiException(400, "invalid JSON: " + e.getMessage());
    }

    private static DockerApiException wrapped(int httpStatus, Status.Code code, String line) {
        String name = Arrays.stream(code.name().split("_"))
                .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining());
        return new DockerApiException(httpStatus, "rpc error: code = " + name + " desc = " + line);
    }

    /** Returns the HTTP status code. */
    public int status() {
        return status;
    }
}
