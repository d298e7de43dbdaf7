package dev.mure.agent.dockerapi;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;

/** A failure that is reported to the client as an error response. */
final class ApiException extends IOException {

    private static final long serialVersionUID = 1L;

    private final int status;

    ApiException(HttpResponseStatus status, String message) {
        super(message);
        this.status = status.code();
    }

    /** Relays the error response of a backend. */
    ApiException(ProxyResponse error) {
        this(error.status(), error.message());
    }

    static ApiException unavailable(String message) {
        return new ApiException(HttpResponseStatus.SERVICE_UNAVAILABLE, message);
    }

    ProxyResponse response() {
        return ProxyResponse.error(HttpResponseStatus.valueOf(status), String.valueOf(getMessage()));
    }
}
