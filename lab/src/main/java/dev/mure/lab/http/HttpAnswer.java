package dev.mure.lab.http;

import com.google.protobuf.ByteString;

/**
 * A complete HTTP response.
 *
 * @deprecated use {@link dev.mure.client.transport.HttpConnection.Response}
 */
@Deprecated
public record HttpAnswer(int status, ByteString body) {

    /** Returns the body decoded as UTF-8. */
    public String text() {
        return body.toStringUtf8();
    }
}
