package dev.mure.cli.context;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The contexts of a user: a file per context in {@code contexts} of the configuration directory, and {@code current-context} with the name
 * of the one that is used when nothing else is said. Only the user may read them.
 */
public final class ContextStore {
    /** The one that is always there: {@code MURE_HOST}, else the socket in this machine's data directory. */
    public static final String DEFAULT = "default";

    private static final String SUFFIX = ".json";

    private final Path directory;

    private ContextStore(Path directory) {
        this.directory = directory;
    }

    /** Those of the user: in {@code MURE_CONFIG}, else in {@code mure} of the XDG configuration directory. Nothing is read yet. */
    public static ContextStore of(CliEnvironment environment) {
        String chosen = environment.variable("MURE_CONFIG");
        if (chosen != null) {
            return new ContextStore(Path.of(chosen));
        }
        String configHome = environment.variable("XDG_CONFIG_HOME");
        if (configHome != null) {
            return new ContextStore(Path.of(configHome, "mure"));
        }
        String home = environment.variable("HOME");
        return new ContextStore(Path.of(home != null ? home : System.getProperty("user.home"), ".config", "mure"));
    }

    /** Name of the context that the user has chosen. */
    public String current() {
        try {
            String name = TextFile.read(currentFile()).strip();
            return ClusterContext.isName(name) ? name : DEFAULT;
        } catch (NoSuchFileException e) {
            return DEFAULT;
        } catch (IOException e) {
            throw failed("read", currentFile(), e);
        }
    }

    /** Chooses a context for the commands to come. */
    public void use(String name) {
        if (name.equals(DEFAULT)) {
            try {
                Files.deleteIfExists(currentFile());
            } catch (IOException e) {
                throw failed("delete", currentFile(), e);
            }
            return;
        }
        ClusterContext known = get(name);
        write(currentFile(), known.name() + '\n');
    }

    /** Whether there is one of that name. */
    public boolean has(String name) {
        return ClusterContext.isName(name) && Files.exists(file(name));
    }

    /** The context of that name. */
    public ClusterContext get(String name) {
        if (!has(name)) {
            throw new CommandException(ExitCode.FAILURE, "context \"" + name + "\" not found: see 'mure context ls'");
        }
        try {
            return ClusterContext.parse(TextFile.read(file(name))).named(name);
        } catch (IOException e) {
            throw failed("read", file(name), e);
        } catch (IllegalArgumentException e) {
            throw new CommandException(ExitCode.FAILURE,
                    "context \"" + name + "\" is damaged (" + e.getMessage() + "): 'mure context rm " + name
                            + "', then make it anew");
        }
    }

    /** The names, ordered; without the default one. */
    public List<String> names() {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory.resolve("contexts"), "*" + SUFFIX)) {
            for (Path file : files) {
                String fileName = String.valueOf(file.getFileName());
                String name = fileName.substring(0, fileName.length() - SUFFIX.length());
                if (ClusterContext.isName(name)) {
                    names.add(name);
                }
            }
        } catch (NoSuchFileException e) {
            // There never was one.
        } catch (IOException e) {
            throw failed("read", directory.resolve("contexts"), e);
        }
        Collections.sort(names);
        return names;
    }

    /** Keeps a new context. */
    public void create(ClusterContext context) {
        if (context.name().equals(DEFAULT) || !ClusterContext.isName(context.name())) {
            throw new CommandException(ExitCode.FAILURE, context.name().equals(DEFAULT)
                    ? "context \"default\" is always there: choose another name"
                    : "context name \"" + context.name() + "\" is invalid: it must have " + ClusterContext.NAMES);
        }
        if (has(context.name())) {
            throw new CommandException(ExitCode.FAILURE, "context \"" + context.name()
                    + "\" already exists: 'mure context rm " + context.name() + "' removes it");
        }
        write(file(context.name()), context.json());
    }

    /** Forgets a context; if it was the chosen one, the default one is chosen. */
    public void remove(String name) {
        if (!has(name)) {
            throw new CommandException(ExitCode.FAILURE, "context \"" + name + "\" not found: see 'mure context ls'");
        }
        if (current().equals(name)) {
            use(DEFAULT);
        }
        try {
            Files.delete(file(name));
        } catch (IOException e) {
            throw failed("delete", file(name), e);
        }
    }

    private Path file(String name) {
        return directory.resolve("contexts").resolve(name + SUFFIX);
    }

    private Path currentFile() {
        return directory.resolve("current-context");
    }

    private static void write(Path file, String text) {
        try {
            PrivateFile.write(file, text);
        } catch (IOException e) {
            throw failed("write", file, e);
        }
    }

    private static CommandException failed(String what, Path file, IOException e) {
        return new CommandException(ExitCode.FAILURE, "can't " + what + " " + file + ": " + PrivateFile.reason(e));
    }
}
