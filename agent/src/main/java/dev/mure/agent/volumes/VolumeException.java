package dev.mure.agent.volumes;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.OutputSanitizer;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Objects;

/** The failure of an order, with one line for the user. Any other {@link IOException} counts as retryable. */
final class VolumeException extends IOException {

    private static final long serialVersionUID = 1L;
    private static final int MAX_CHARS = 400;

    enum Kind {
        PERMANENT, RETRYABLE, NO_SPACE, WRONG_PASSWORD,
        /** Another restic has locked the repository. */
        LOCKED,
        /** The repository has neither responded nor given a reason. */
        SLOW,
        /** The repository is proven to have lost data. */
        DAMAGED
    }

    private final Kind kind;

    VolumeException(Kind kind, String message) {
        super(OutputSanitizer.truncate(OutputSanitizer.oneLine(message), MAX_CHARS));
        this.kind = kind;
    }

    static VolumeException permanent(String message) {
        return new VolumeException(Kind.PERMANENT, message);
    }

    static VolumeException retryable(String message) {
        return new VolumeException(Kind.RETRYABLE, message);
    }

    static VolumeException of(Exception failure) {
        return switch (failure) {
            case VolumeException known -> known;
            case ContainerRuntimeException engine -> retryable(engine.reason());
            // The message of such an exception may be only a path.
            case FileSystemException file -> retryable(file.getClass().getSimpleName() + ": " + file.getMessage());
            case IOException io -> retryable(Objects.requireNonNullElse(io.getMessage(), io.toString()));
            default -> permanent("internal error in the agent: see its log");
        };
    }

    boolean is(Kind other) {
        return kind == other;
    }

    boolean isRetryable() {
        return is(Kind.RETRYABLE) || is(Kind.LOCKED) || is(Kind.SLOW);
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
