package dev.mure.compose;

import dev.mure.compose.yaml.InputQuoting;
import dev.mure.node.ShellQuoting;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Selects the compose file if the user names none. Compose would also read an override file, or the files of
 * {@code COMPOSE_FILE}. Those often hold development settings, so they are deployed only when named explicitly.
 */
public final class DefaultFiles {
    /** In Compose's search order. */
    private static final List<String> NAMES =
            List.of("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml");
    /** Compose merges the first of these that exists over a default file. */
    private static final List<String> OVERRIDE_NAMES = List.of("compose.override.yml", "compose.override.yaml",
            "docker-compose.override.yml", "docker-compose.override.yaml");

    /** Thrown if the user has to name the files. */
    public static final class NoDefaultException extends RuntimeException {
        private static final long serialVersionUID = 1;

        private NoDefaultException(String message) {
            super(InputQuoting.sanitize(message), null, false, false);
        }
    }

    private DefaultFiles() {}

    /**
     * @param context has the working directory, and the variables of its {@code .env}
     */
    static String select(ReadContext context) {
        Optional<String> file = find(context.directory(), NAMES);
        String separator = context.variable("COMPOSE_PATH_SEPARATOR").filter(text -> !text.isEmpty())
                .orElse(File.pathSeparator);
        List<String> listed = Stream.of(context.variable("COMPOSE_FILE").orElse("").split(Pattern.quote(separator)))
                .filter(name -> !name.isEmpty()).map(name -> name.replaceFirst("^\\./", "")).toList();
        if (!listed.isEmpty() && !listed.equals(file.stream().toList())) {
            throw new NoDefaultException("COMPOSE_FILE is set, and may name files for development:"
                    + " to use its files, add "
                    + listed.stream().map(name -> "-c " + ShellQuoting.quote(name)).collect(Collectors.joining(" ")));
        }
        return file.orElseThrow(
                () -> new NoDefaultException("no compose.yml in this directory: specify a file with -c"));
    }

    /** Returns a warning if the directory has an override file beside its default file. */
    public static List<String> ignoredOverrideWarning(Path directory) {
        return find(directory, NAMES).flatMap(file -> find(directory, OVERRIDE_NAMES)
                .map(name -> name + " is not read: to include it, add -c " + file + " -c " + name)).stream().toList();
    }

    private static Optional<String> find(Path directory, List<String> names) {
        return names.stream().filter(name -> Files.isRegularFile(directory.resolve(name))).findFirst();
    }
}
