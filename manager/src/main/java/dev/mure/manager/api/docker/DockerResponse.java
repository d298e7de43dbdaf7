package dev.mure.manager.api.docker;

import dev.mure.node.template.JsonTreeWriter;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A response to a Docker client. */
public sealed interface DockerResponse {

    /** A response whose body is complete. */
    record Buffered(int status, String contentType, String text) implements DockerResponse {}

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

    static DockerResponse json(@Nullable Object tree) {
        return json(200, tree);
    }

    static DockerResponse json(int status, @Nullable Object tree) {
        return new Buffered(status, JSON, JsonTreeWriter.compact(tree) + '\n');
    }

    static DockerResponse empty(int status) {
        return new Buffered(status, JSON, "");
    }

    /** Returns an error response in Docker's format. */
    static Buffered of(DockerApiException error) {
        return new Buffered(error.status(), JSON,
                JsonTreeWriter.compact(Map.of("message", String.valueOf(error.getMessage()))) + '\n');
    }
}
