package dev.mure.client.transport;

import java.util.Locale;

/** The error codes of the Connect protocol, which are those of gRPC. */
public enum Code {
    CANCELED, UNKNOWN, INVALID_ARGUMENT, DEADLINE_EXCEEDED, NOT_FOUND, ALREADY_EXISTS, PERMISSION_DENIED,
    RESOURCE_EXHAUSTED, FAILED_PRECONDITION, ABORTED, OUT_OF_RANGE, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS,
    UNAUTHENTICATED;

    /** Returns the name on the wire, for example {@code not_found}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Parses a name on the wire. Returns UNKNOWN for a code that this version does not have. */
    public static Code of(String text) {
        for (Code code : values()) {
            if (code.text().equals(text)) {
                return code;
            }
        }
        return UNKNOWN;
    }

    /** Returns the code that the protocol assigns to a response that is neither a result nor a Connect error. */
    static Code ofHttpStatus(int status) {
        return switch (status) {
            case 400 -> INTERNAL;
            case 401 -> UNAUTHENTICATED;
            case 403 -> PERMISSION_DENIED;
            case 200, 404 -> UNIMPLEMENTED;
            case 429, 502, 503, 504 -> UNAVAILABLE;
            default -> UNKNOWN;
        };
    }
}
