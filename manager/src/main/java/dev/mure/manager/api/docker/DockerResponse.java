package dev.mure.manager.api.docker;

import com.google.protobuf.ByteString;
import dev.mure.node.template.JsonTreeWriter;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A response to a Docker client. */
public sealed interface DockerResponse {

    /** A response that is rendered before it is sent. */
    sealed interface Document extends DockerResponse {

        /** Returns the bytes that have been rendered. */
        ByteString body();
    }

    /** A response whose body is complete. */
    record Buffered(int status, String contentType, ByteString body) implements Document {}

    /** A part of a large list. The last part is {@link Buffered}. */
    record Partial(ByteString body, Renderer rest) implements Document {}

    /** Renders a document. It has no side effects, so it can be repeated. */
    interface Renderer {
        Document render() throws DockerApiException;
    }

    /** A response whose body is streamed in chunks. */
    record Streamed(String contentType, BodyWriter writer) implements DockerResponse {}

    /** Writes a streamed body; returns at the end of the stream. */
    interface BodyWriter {
        void writeTo(Sink sink) throws IOException;
    }

    /** Receives the chunks of a streamed body. */
    interface Sink {
        void write(byte[] bytes) throws IOException;
    }

    /** Clients parse an error only if it has exactly this content type. */
    String JSON = "application/json";

    static Buffered json(@Nullable Object tree) {
        return json(200, tree);
    }

    static Buffered json(int status, @Nullable Object tree) {
        return new Buffered(status, JSON, ByteString.copyFromUtf8(JsonTreeWriter.compact(tree) + '\n'));
    }

    static DockerResponse empty(int status) {
        return new Buffered(status, JSON, ByteString.EMPTY);
    }

    /** Returns an error response in Docker's format. */
    static Buffered of(DockerApiException error) {
        return json(error.status(), Map.of("message", String.valueOf(error.getMessage())));
    }
}
