package dev.mure.cli.command.stack;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CommandFailure;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.WrongUsage;
import dev.mure.compose.ComposeException;
import dev.mure.compose.ComposeProject;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Which compose files a command reads. */
final class ComposeFlags {

    /** In the order in which Docker Compose looks for them. */
    private static final List<String> USUAL =
            List.of("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml");

    private ComposeFlags() {}

    static FlagSpecs declare(FlagSpecs specs) {
        return specs
                .list("-c", "--compose-file", "FILE",
                        "A compose file, or - for the standard input; later ones are laid over"
                                + " earlier ones. Default: compose.yml or docker-compose.yml in this folder.")
                .list("--env-file", "FILE", "Variables for the files, in place of the .env beside the first one.")
                .list("--profile", "NAME", "Also the services of that profile. May be repeated.");
    }

    /** Reads the files, makes something of them, and prints what has no effect. */
    static <T> T read(Invocation invocation, boolean interpolate, Function<ComposeProject, T> use) {
        Flags flags = invocation.flags();
        try {
            ComposeProject project = ComposeProject.load(new ComposeProject.Input(files(flags), invocation.in(),
                    invocation.environment().variables(), Path.of(""), flags.values("--env-file"),
                    flags.values("--profile"), interpolate));
            T made = use.apply(project);
            invocation.warn(project.warnings());
            return made;
        } catch (ComposeException e) {
            throw new CommandFailure(ExitCode.FAILURE, String.valueOf(e.getMessage()));
        }
    }

    /** Docker also takes several with commas between them. */
    private static List<String> files(Flags flags) {
        if (flags.has("--compose-file")) {
            return flags.values("--compose-file").stream()
                    .flatMap(file -> new File(file).exists() ? Stream.of(file) : Stream.of(file.split(",", -1)))
                    .toList();
        }
        return List.of(USUAL.stream().filter(file -> new File(file).exists()).findFirst()
                .orElseThrow(() -> new WrongUsage("no compose.yml in this folder: name a file with -c")));
    }
}
