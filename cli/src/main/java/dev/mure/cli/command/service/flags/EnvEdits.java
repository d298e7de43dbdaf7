package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.docker.text.EnvFile;
import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Applies changes to the environment variables of a container. Preserves their order, because a different order is a
 * new revision.
 */
final class EnvEdits {
    private final Map<String, String> values = new LinkedHashMap<>();
    private final CliEnvironment environment;

    /**
     * Starts with no variables.
     *
     * @param environment the command's own environment, which supplies the value of a bare {@code KEY}
     */
    EnvEdits(CliEnvironment environment) {
        this.environment = environment;
    }

    /** Applies flag changes to the variables. */
    static final class Rule implements ListFlags.Rule<String> {
        @Override
        public List<String> change(List<String> list, List<String> removed, List<String> added, String removeFlag,
                String addFlag, CliEnvironment environment) {
            return new EnvEdits(environment).with(list).remove(removed).add(addFlag, added).entries();
        }

        @Override
        public boolean matchesAny(List<String> list, String removed, String removeFlag) {
            return keys(list).contains(removed);
        }

        @Override
        public List<String> names(List<String> list) {
            return keys(list);
        }
    }

    /** Adds {@code KEY=VALUE} entries that are known to be valid. */
    EnvEdits with(List<String> entries) {
        for (String entry : entries) {
            int equals = entry.indexOf('=');
            values.put(equals < 0 ? entry : entry.substring(0, equals), equals < 0 ? "" : entry.substring(equals + 1));
        }
        return this;
    }

    /** Returns the keys of {@code KEY=VALUE} entries. */
    private static List<String> keys(List<String> entries) {
        List<String> keys = new ArrayList<>();
        for (String entry : entries) {
            int equals = entry.indexOf('=');
            keys.add(equals < 0 ? entry : entry.substring(0, equals));
        }
        return keys;
    }

    EnvEdits remove(List<String> keys) {
        for (String key : keys) {
            values.remove(key);
        }
        return this;
    }

    /**
     * Adds {@code KEY=VALUE} or {@code KEY} entries. A bare key takes its value from the command's environment, and is
     * skipped if it is unset there.
     */
    EnvEdits add(String flag, List<String> entries) {
        for (String entry : entries) {
            if (!EnvFile.isEntry(entry)) {
                throw Flags.invalid(flag, entry.replaceFirst("(?s)=.+", "=…"), EnvFile.EXPECTED);
            }
            add(entry);
        }
        return this;
    }

    /** Adds the entries of env files, skipping blank lines and lines that begin with #. */
    EnvEdits addFiles(String flag, List<String> files) {
        for (String file : files) {
            try {
                for (EnvFile.Entry entry : EnvFile.parse(read(flag, file))) {
                    add(entry.text());
                }
            } catch (EnvFile.InvalidLineException e) {
                throw new CliUsageException(
                        "invalid line " + e.line() + " in " + file + " of " + flag + ": expected " + e.getMessage());
            }
        }
        return this;
    }

    List<String> entries() {
        List<String> entries = new ArrayList<>();
        for (Map.Entry<String, String> value : values.entrySet()) {
            entries.add(value.getKey() + "=" + value.getValue());
        }
        return entries;
    }

    private void add(String entry) {
        int equals = entry.indexOf('=');
        String key = equals < 0 ? entry : entry.substring(0, equals);
        String value = equals < 0 ? environment.variables().get(key) : entry.substring(equals + 1);
        if (value != null) {
            values.put(key, value);
        }
    }

    private static String read(String flag, String file) {
        try {
            return TextFile.read(Path.of(file));
        } catch (NoSuchFileException e) {
            throw new CliUsageException("no such file in " + flag + ": " + file);
        } catch (IOException | InvalidPathException e) {
            throw new CliUsageException("cannot read the file in " + flag + ": " + file + ": " + e.getMessage());
        }
    }
}
