package dev.mure.trust;

import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Reads the join token that was passed to a process at startup. */
public final class JoinTokenOption {

    /** The environment variable that may hold the token. */
    public static final String ENV_VARIABLE = "MURE_JOIN_TOKEN";

    private JoinTokenOption() {}

    /**
     * Returns the token from {@code --token}, {@code --token-file} or the environment, in that order of precedence;
     * empty if there is none.
     *
     * @throws IllegalArgumentException with one line that names the source and the problem; the message does not
     *     include the token
     */
    public static Optional<JoinToken> find(Optional<String> option, Optional<Path> file,
            Map<String, String> environment) {
        if (option.isPresent()) {
            return Optional.of(parse("--token", option.get()));
        }
        if (file.isPresent()) {
            try {
                return Optional.of(parse("--token-file " + file.get(), TextFile.read(file.get())));
            } catch (TextFile.NotTextException e) {
                throw new IllegalArgumentException("--token-file " + file.get() + ": " + e.getMessage(), e);
            } catch (IOException e) {
                throw new IllegalArgumentException("--token-file " + file.get() + " can't be read: "
                        + e.getClass().getSimpleName(), e);
            }
        }
        return Optional.ofNullable(environment.get(ENV_VARIABLE))
                .filter(text -> !text.isBlank())
                .map(text -> parse("$" + ENV_VARIABLE, text));
    }

    private static JoinToken parse(String source, String text) {
        try {
            return JoinToken.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(source + ": " + e.getMessage(), e);
        }
    }
}
