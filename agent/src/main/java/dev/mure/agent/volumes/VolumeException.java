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

    private final boolean retryable;

    private VolumeException(String message, boolean retryable) {
        super(OutputSanitizer.truncate(OutputSanitizer.oneLine(message), MAX_CHARS));
        this.retryable = retryable;
    }

    static VolumeException permanent(String message) {
        return new VolumeException(message, false);
    }

    static VolumeException retryable(String message) {
        return new VolumeException(message, true);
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

    boolean isRetryable() {
        return retryable;
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
