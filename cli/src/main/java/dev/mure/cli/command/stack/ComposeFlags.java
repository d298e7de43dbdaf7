package dev.mure.cli.command.stack;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.compose.ComposeProject;
import dev.mure.compose.yaml.ComposeException;
import dev.mure.compose.yaml.WarningCollector;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** The flags that select the compose files that a command reads. */
final class ComposeFlags {

    /** The default file names, in Docker Compose's search order. */
    private static final List<String> DEFAULT_FILES =
            List.of("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml");

    /** Compose merges the first of these that exists over a default file. */
    private static final List<String> OVERRIDE_FILES = List.of("compose.override.yml", "compose.override.yaml",
            "docker-compose.override.yml", "docker-compose.override.yaml");

    private ComposeFlags() {}

    static FlagSpecs declare(FlagSpecs specs) {
        return specs
                .list("-c", "--compose-file", "FILE",
                        "A compose file, or - for standard input; later files override earlier ones. Default:"
                                + " compose.yml or docker-compose.yml in this directory.")
                .list("--env-file", "FILE",
                        "File of variables to use instead of the .env next to the first compose file.")
                .list("--profile", "NAME", "Include the services of this profile. May be repeated.");
    }

    /**
     * Loads the compose project, applies the function to it, and prints warnings about settings that have no effect.
     */
    static <T> T read(Invocation invocation, boolean interpolate, Function<ComposeProject, T> function) {
        Flags flags = invocation.flags();
        List<String> files = files(flags);
        if (!flags.has("--compose-file")) {
            invocation.warn(ignoredOverrideWarning(Path.of(""), files.getFirst()));
        }
        WarningCollector warnings = new WarningCollector();
        try {
            ComposeProject project = ComposeProject.load(new ComposeProject.Input(files, invocation.in(),
                    invocation.environment().variables(), Path.of(""), flags.values("--env-file"),
                    flags.values("--profile"), interpolate), ExtensionTable.flagKeys(invocation.environment()),
                    warnings);
            T result = function.apply(project);
            invocation.warn(project.warnings());
            return result;
        } catch (ComposeException e) {
            List<String> errors = warnings.explain(e);
            invocation.warn(errors.subList(0, errors.size() - 1));
            throw new CommandException(ExitCode.FAILURE, errors.getLast());
        }
    }

    /**
     * Returns a warning if Compose would also read an override file. Such a file usually holds development settings, so
     * it is deployed only when named explicitly.
     */
    static List<String> ignoredOverrideWarning(Path directory, String file) {
        return OVERRIDE_FILES.stream().filter(name -> Files.isRegularFile(directory.resolve(name))).limit(1)
                .map(name -> name + " is not read: to include it, add -c " + file + " -c " + name).toList();
    }

    /** Returns the compose files. Like Docker, also accepts a comma-separated list. */
    private static List<String> files(Flags flags) {
        if (flags.has("--compose-file")) {
            return flags.values("--compose-file").stream()
                    .flatMap(file -> new File(file).exists() ? Stream.of(file) : Stream.of(file.split(",", -1)))
                    .toList();
        }
        return List.of(DEFAULT_FILES.stream().filter(file -> new File(file).exists()).findFirst()
                .orElseThrow(() -> new CliUsageException("no compose.yml in this directory: specify a file with -c")));
    }
}
