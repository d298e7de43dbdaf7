package dev.mure.manager.api.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.mure.manager.api.common.Statuses;
import io.grpc.Metadata;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An error in the Connect protocol's format.
 *
 * @param httpStatus the HTTP status code; unused for streams, which have already responded with 200
 * @param code the protocol's name for the gRPC status code
 * @param trailers the source of the error details
 */
record ConnectErrorBody(int httpStatus, String code, String message, Metadata trailers) {

    static ConnectErrorBody of(Status status) {
        return of(status, new Metadata());
    }

    static ConnectErrorBody of(Status status, @Nullable Metadata trailers) {
        return new ConnectErrorBody(httpStatus(status.getCode()), codeName(status.getCode()),
                Objects.requireNonNullElse(status.getDescription(), ""),
                trailers == null ? new Metadata() : trailers);
    }

    /** Returns {@code {"code":…,"message":…}}. */
    byte[] json() {
        return toJsonObject().toString().getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the last message of a failed stream. */
    byte[] endOfStream() {
        JsonObject end = new JsonObject();
        end.add("error", toJsonObject());
        return end.toString().getBytes(StandardCharsets.UTF_8);
    }

    private JsonObject toJsonObject() {
        JsonObject error = new JsonObject();
        error.addProperty("code", code);
        if (!message.isEmpty()) {
            error.addProperty("message", message);
        }
        JsonArray entries = new JsonArray();
        for (String type : Statuses.detailTypes(trailers)) {
            JsonObject entry = new JsonObject();
            entry.addProperty("type", type);
            entry.addProperty("value", Base64.getEncoder().withoutPadding()
                    .encodeToString(Statuses.detailValue(trailers, type).toByteArray()));
            entries.add(entry);
        }
        if (!entries.isEmpty()) {
            error.add("details", entries);
        }
        return error;
    }

    private static String codeName(Status.Code code) {
        return code == Status.Code.CANCELLED ? "canceled" : code.name().toLowerCase(Locale.ROOT);
    }

    private static int httpStatus(Status.Code code) {
        return switch (code) {
            case OK -> 200;
            case CANCELLED -> 499;
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND -> 404;
            case ALREADY_EXISTS, ABORTED -> 409;
            case RESOURCE_EXHAUSTED -> 429;
            case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
            case UNIMPLEMENTED -> 501;
            case UNAVAILABLE -> 503;
            case DEADLINE_EXCEEDED -> 504;
        };
    }
}
