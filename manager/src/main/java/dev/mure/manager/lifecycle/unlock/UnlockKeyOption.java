package dev.mure.manager.lifecycle.unlock;

import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Reads the unlock key that was given to the process at startup. */
public final class UnlockKeyOption {

    /** The environment variable that may hold the key. */
    static final String VARIABLE = "MURE_UNLOCK_KEY";

    private UnlockKeyOption() {}

    /**
     * Returns the key from {@code --unlock-key-file}, otherwise from the environment; empty if there is none.
     *
     * @throws IllegalArgumentException with a one-line message that gives the source and the problem, but not the key
     */
    public static Optional<UnlockKey> find(Optional<Path> file, Map<String, String> environment) {
        if (file.isPresent()) {
            try {
                return Optional.of(parse("--unlock-key-file " + file.get(), TextFile.read(file.get())));
            } catch (TextFile.NotTextException e) {
                throw new IllegalArgumentException("--unlock-key-file " + file.get() + ": " + e.getMessage(), e);
            } catch (IOException e) {
                throw new IllegalArgumentException("--unlock-key-file " + file.get() + " can't be read: "
                        + e.getClass().getSimpleName(), e);
            }
        }
        return Optional.ofNullable(environment.get(VARIABLE))
                .filter(text -> !text.isBlank())
                .map(text -> parse("$" + VARIABLE, text));
    }

    private static UnlockKey parse(String source, String text) {
        try {
            return UnlockKey.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(source + ": " + e.getMessage(), e);
        }
    }
}
