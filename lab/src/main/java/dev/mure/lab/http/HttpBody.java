package dev.mure.lab.http;

import com.google.protobuf.ByteString;
import dev.mure.client.transport.HttpConnection;

/**
 * The body of an HTTP request.
 *
 * @deprecated use {@link HttpConnection.Request}
 */
@Deprecated
public record HttpBody(String contentType, ByteString bytes) {

    /** No body. */
    public static final HttpBody NONE = new HttpBody("", ByteString.EMPTY);

    /** A JSON document. */
    public static HttpBody json(String json) {
        return new HttpBody("application/json", ByteString.copyFromUtf8(json));
    }

    HttpConnection.Request toRequest(String method, String path, String connection) {
        HttpConnection.Request request =
                new HttpConnection.Request(method, path, "", bytes).withHeader("Connection", connection);
        return contentType.isEmpty() ? request : request.withHeader("Content-Type", contentType);
    }
}
