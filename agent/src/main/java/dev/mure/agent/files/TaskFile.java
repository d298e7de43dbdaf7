package dev.mure.agent.files;

import com.google.protobuf.ByteString;
import dev.mure.v1.FileTarget;
import java.util.Optional;

/**
 * A secret or config of a task, with its content.
 *
 * @param description human-readable, such as {@code secret db}
 * @param target empty if the content is exposed only as an environment variable
 * @param baseDirectory the directory against which a relative target is resolved
 * @param env the environment variable that holds the content; empty if none
 */
public record TaskFile(String description, Optional<FileTarget> target, String baseDirectory, String env,
        ByteString content) {

    /** Returns the file's path in the container. */
    public Optional<String> path() {
        return target
                .map(file -> file.getName().startsWith("/") ? file.getName() : baseDirectory + '/' + file.getName());
    }

    /** Omits the content. */
    @Override
    public String toString() {
        return description;
    }
}
