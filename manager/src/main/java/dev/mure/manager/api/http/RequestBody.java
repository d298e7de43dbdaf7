package dev.mure.manager.api.http;

import dev.mure.manager.state.limits.Limits;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;

/** Reads request bodies, with a size limit. */
final class RequestBody {

    /**
     * Up to this much of an oversized body is read and discarded, so that the client is ready to receive the error
     * response.
     */
    private static final int MAX_DISCARDED_BYTES = 32 << 20;

    private RequestBody() {}

    /**
     * Reads the whole body.
     *
     * @param timeout the time after which the connection is closed
     */
    static byte[] read(Request request, Duration timeout) throws StatusException {
        try (ConnectionTimeout _ = ConnectionTimeout.of(request, timeout);
                InputStream in = Content.Source.asInputStream(request)) {
            byte[] body = in.readNBytes(Limits.BODY_BYTES + 1);
            if (body.length > Limits.BODY_BYTES) {
                discard(in);
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription("the request body has more than " + Limits.BODY_BYTES + " bytes (2 MiB)")
                        .asException();
            }
            return body;
        } catch (IOException e) {
            throw Status.CANCELLED.withDescription("the request body is truncated").withCause(e).asException();
        }
    }

    private static void discard(InputStream in) throws IOException {
        byte[] buffer = new byte[1 << 16];
        int remaining = MAX_DISCARDED_BYTES;
        for (int read = 0; read >= 0 && remaining > 0; remaining -= read) {
            read = in.read(buffer);
        }
    }

    /** Extracts the single message from a body of enveloped messages. */
    static byte[] unwrapSingleMessage(byte[] body) throws StatusException {
        ByteBuffer in = ByteBuffer.wrap(body);
        if (in.remaining() < StreamFrame.HEADER_BYTES) {
            throw invalid("the request has no enveloped message");
        }
        byte flags = in.get();
        int length = in.getInt();
        if (flags != 0) {
            throw Status.UNIMPLEMENTED.withDescription("compressed messages are not supported: use identity")
                    .asException();
        }
        if (length != in.remaining()) {
            throw invalid("the request must hold exactly one enveloped message");
        }
        byte[] message = new byte[length];
        in.get(message);
        return message;
    }

    private static StatusException invalid(String message) {
        return Status.INVALID_ARGUMENT.withDescription(message).asException();
    }
}
