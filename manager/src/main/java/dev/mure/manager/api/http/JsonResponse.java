package dev.mure.manager.api.http;

import io.grpc.Status;
import java.nio.ByteBuffer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Sends short, non-streamed HTTP responses. */
final class JsonResponse {

    private JsonResponse() {}

    static void error(Response response, Callback callback, Status status) {
        error(response, callback, ConnectErrorBody.of(status));
    }

    static void error(Response response, Callback callback, ConnectErrorBody error) {
        send(response, callback, error.httpStatus(), "application/json", error.json());
    }

    /** Sends an error with an explicit HTTP status, for requests that never reached a gRPC method. */
    static void error(Response response, Callback callback, int httpStatus, Status status) {
        send(response, callback, httpStatus, "application/json", ConnectErrorBody.of(status).json());
    }

    static void send(Response response, Callback callback, int httpStatus, String contentType, byte[] body) {
        response.setStatus(httpStatus);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, contentType);
        response.getHeaders().put(HttpHeader.CONTENT_LENGTH, body.length);
        response.getHeaders().put(HttpHeader.CACHE_CONTROL, "no-store");
        response.write(true, ByteBuffer.wrap(body), callback);
    }
}
