package dev.mure.agent.files;

import com.google.protobuf.ByteString;
import dev.mure.v1.FileTarget;
import java.util.Optional;

/**
 * A secret or config of a task with its content.
 *
 * @param what
 *            for people: `secret db`
 * @param target
 *            empty if it is a variable only
 * @param base
 *            the directory that targets without one are in
 * @param env
 *            the variable that holds it; empty if none
 */
public record TaskFile(String what, Optional<FileTarget> target, String base, String env, ByteString content) {

    /** Where the container finds it. */
    public Optional<String> path() {
        return target.map(file -> file.getName().startsWith("/") ? file.getName() : base + '/' + file.getName());
    }

    /** Never what is in it. */
    @Override
    public String toString() {
        return what;
    }
}
