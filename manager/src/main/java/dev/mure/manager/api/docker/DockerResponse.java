package dev.mure.manager.api.docker;

import dev.mure.node.template.JsonTreeWriter;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What a client of Docker's gets. */
public sealed interface DockerResponse {

    /** All at once. */
    record Whole(int status, String contentType, String text) implements DockerResponse {}

    /** Piece by piece, for as long as there is something. */
    record Streamed(String contentType, Output output) implements DockerResponse {}

    /** Writes what there is; returns when there is no more. */
    interface Output {
        void writeTo(Sink sink) throws IOException;
    }

    /** Takes the pieces. */
    interface Sink {
        void write(byte[] bytes) throws IOException;
    }

    /** Clients know errors by exactly this type. */
    String JSON = "application/json";

    static DockerResponse json(@Nullable Object tree) {
        return json(200, tree);
    }

    static DockerResponse json(int status, @Nullable Object tree) {
        return new Whole(status, JSON, JsonTreeWriter.compact(tree) + '\n');
    }

    static DockerResponse nothing(int status) {
        return new Whole(status, JSON, "");
    }

    /** An error in Docker's form. */
    static Whole of(DockerApiException fault) {
        return new Whole(fault.status(), JSON,
                JsonTreeWriter.compact(Map.of("message", String.valueOf(fault.getMessage()))) + '\n');
    }
}
