package dev.mure.cli;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.Installation;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * A command for which the launcher starts a different main class with its own classpath.
 *
 * @param mainClass must have a static method {@code commandLine()}
 */
record DaemonCommand(String name, String mainClass, String description) {

    /** Returns null for commands that the CLI runs itself. */
    static @Nullable DaemonCommand named(String name) {
        return switch (name) {
            case "manager" -> new DaemonCommand(name, "dev.mure.manager.ManagerMain",
                    "Run a manager: stores the cluster state, schedules tasks and runs updates.");
            case "agent" -> new DaemonCommand(name, "dev.mure.agent.AgentMain",
                    "Run an agent: starts and stops tasks on this machine.");
            default -> null;
        };
    }

    /** Returns a stub without flags, for command listings. */
    CommandSpec stub() {
        return FlagSpecs.command("[OPTIONS]", description).build();
    }

    /**
     * Loads the full model, with all flags and subcommands as the daemon declares them, for completion and the manual.
     */
    CommandLine loadModel(Installation installation) {
        try {
            List<URL> jars = new ArrayList<>();
            for (String jar : Files.readAllLines(installation.lib().resolve(name + ".classpath"))) {
                jars.add(installation.lib().resolve(jar).toUri().toURL());
            }
            // The loader stays open, because the model loads classes lazily. Picocli comes from the parent loader.
            ClassLoader loader = new URLClassLoader(jars.toArray(URL[]::new), DaemonCommand.class.getClassLoader());
            CommandLine line = (CommandLine) loader.loadClass(mainClass).getMethod("commandLine").invoke(null);
            line.getCommandSpec().name(name);
            abbreviate(line);
            return line;
        } catch (IOException | ReflectiveOperationException e) {
            throw new CommandException(ExitCode.FAILURE,
                    "incomplete installation: the " + name + " in " + installation.lib() + " can't be read: " + e);
        }
    }

    /** Sets a short synopsis in the style of the other commands. */
    private static void abbreviate(CommandLine line) {
        StringBuilder synopsis = new StringBuilder("[OPTIONS]");
        line.getCommandSpec().positionalParameters()
                .forEach(argument -> synopsis.append(' ').append(argument.paramLabel()));
        line.getCommandSpec().usageMessage().customSynopsis(synopsis.toString());
        line.getSubcommands().values().forEach(DaemonCommand::abbreviate);
    }
}
