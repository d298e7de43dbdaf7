package dev.mure.cli.command.stack;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.compose.ComposeProject;
import dev.mure.compose.DefaultFiles;
import dev.mure.compose.yaml.ComposeException;
import dev.mure.compose.yaml.WarningCollector;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** The flags that select the compose files that a command reads. Its only argument is the stack's name. */
final class ComposeFlags {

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
        if (!flags.has("--compose-file")) {
            invocation.warn(DefaultFiles.ignoredOverrideWarning(Path.of("")));
        }
        Optional<String> stack =
                flags.arguments().isEmpty() ? Optional.empty() : Optional.of(flags.onlyArgument("STACK"));
        WarningCollector warnings = new WarningCollector();
        try {
            ComposeProject project = ComposeProject.load(new ComposeProject.Input(stack, files(flags), invocation.in(),
                    invocation.environment().variables(), Path.of(""), flags.values("--env-file"),
                    flags.values("--profile"), interpolate), ExtensionTable.flagKeys(invocation.environment()),
                    warnings);
            T result = function.apply(project);
            invocation.warn(project.warnings());
            return result;
        } catch (DefaultFiles.NoDefaultException e) {
            throw new CliUsageException(String.valueOf(e.getMessage()));
        } catch (ComposeException e) {
            List<String> errors = warnings.explain(e);
            invocation.warn(errors.subList(0, errors.size() - 1));
            throw new CommandException(ExitCode.FAILURE, errors.getLast());
        }
    }

    /** Returns the compose files. Like Docker, also accepts a comma-separated list. */
    private static List<String> files(Flags flags) {
        return flags.values("--compose-file").stream()
                .flatMap(file -> new File(file).exists() ? Stream.of(file) : Stream.of(file.split(",", -1))).toList();
    }
}
