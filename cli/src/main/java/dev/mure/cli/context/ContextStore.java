package dev.mure.cli.context;

import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CommandException;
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
 * Stores a user's contexts in the configuration directory: one file per context in {@code contexts}, and the name of
 * the current one in {@code current-context}. Only the user can read the files.
 */
public final class ContextStore {
    /** The built-in context: {@code MURE_HOST}, or else the socket in this host's data directory. */
    public static final String DEFAULT = "default";

    private static final String SUFFIX = ".json";

    private final Path directory;

    private ContextStore(Path directory) {
        this.directory = directory;
    }

    /**
     * Returns the user's store: in {@code MURE_CONFIG}, or else in {@code mure} under the XDG configuration directory.
     * Reads nothing yet.
     */
    public static ContextStore of(CliEnvironment environment) {
        String configured = environment.variable("MURE_CONFIG");
        if (configured != null) {
            return new ContextStore(Path.of(configured));
        }
        String configHome = environment.variable("XDG_CONFIG_HOME");
        if (configHome != null) {
            return new ContextStore(Path.of(configHome, "mure"));
        }
        String home = environment.variable("HOME");
        return new ContextStore(Path.of(home != null ? home : System.getProperty("user.home"), ".config", "mure"));
    }

    /** Returns the name of the current context. */
    public String current() {
        try {
            String name = TextFile.read(currentFile()).strip();
            return ClusterContext.isValidName(name) ? name : DEFAULT;
        } catch (NoSuchFileException e) {
            return DEFAULT;
        } catch (IOException e) {
            throw failure("read", currentFile(), e);
        }
    }

    /** Makes a context the current one for subsequent commands. */
    public void use(String name) {
        if (name.equals(DEFAULT)) {
            try {
                Files.deleteIfExists(currentFile());
            } catch (IOException e) {
                throw failure("delete", currentFile(), e);
            }
            return;
        }
        ClusterContext context = get(name);
        write(currentFile(), context.name() + '\n');
    }

    /** True if a context with that name exists. */
    public boolean has(String name) {
        return ClusterContext.isValidName(name) && Files.exists(file(name));
    }

    /** Reads a context; fails if it is missing or corrupt. */
    public ClusterContext get(String name) {
        if (!has(name)) {
            throw new CommandException(ExitCode.FAILURE, "context \"" + name + "\" not found: see 'mure context ls'");
        }
        try {
            return ClusterContext.parse(TextFile.read(file(name))).withName(name);
        } catch (IOException e) {
            throw failure("read", file(name), e);
        } catch (IllegalArgumentException e) {
            throw new CommandException(ExitCode.FAILURE,
                    "context \"" + name + "\" is damaged (" + e.getMessage() + "): 'mure context rm -f " + name
                            + "', then create it again");
        }
    }

    /** Returns the sorted names, without the default context. */
    public List<String> names() {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory.resolve("contexts"), "*" + SUFFIX)) {
            for (Path file : files) {
                String fileName = String.valueOf(file.getFileName());
                String name = fileName.substring(0, fileName.length() - SUFFIX.length());
                if (ClusterContext.isValidName(name)) {
                    names.add(name);
                }
            }
        } catch (NoSuchFileException e) {
            // No context has been created yet.
        } catch (IOException e) {
            throw failure("read", directory.resolve("contexts"), e);
        }
        Collections.sort(names);
        return names;
    }

    /** Stores a new context. */
    public void create(ClusterContext context) {
        if (context.name().equals(DEFAULT) || !ClusterContext.isValidName(context.name())) {
            throw new CommandException(ExitCode.FAILURE, context.name().equals(DEFAULT)
                    ? "context \"default\" is reserved: choose another name"
                    : "context name \"" + context.name() + "\" is invalid: it must have " + ClusterContext.NAME_RULE);
        }
        if (has(context.name())) {
            throw new CommandException(ExitCode.FAILURE, "context \"" + context.name()
                    + "\" already exists: choose another name, or change it with 'mure context update'");
        }
        write(file(context.name()), context.toJson());
    }

    /** Stores new settings for a context that {@link #get} has returned. */
    public void replace(ClusterContext context) {
        write(file(context.name()), context.toJson());
    }

    /** Deletes a context. If it was the current one, switches to the default context. */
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
            throw failure("delete", file(name), e);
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
            throw failure("write", file, e);
        }
    }

    private static CommandException failure(String operation, Path file, IOException e) {
        return new CommandException(ExitCode.FAILURE, "can't " + operation + " " + file + ": " + PrivateFile.reason(e));
    }
}
