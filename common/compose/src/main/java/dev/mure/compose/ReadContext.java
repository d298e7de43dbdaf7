package dev.mure.compose;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * What the words of a file are read against.
 *
 * @param directory where relative paths begin
 * @param interpolates else variables stay in the text
 */
record ReadContext(Path directory, Function<String, Optional<String>> variables, boolean interpolates, ComposeFileSystem disk,
        WarningCollector warnings) {
    Optional<String> variable(String name) {
        return variables.apply(name);
    }

    ExpansionBudget budget() {
        return disk.budget();
    }

    ReadContext in(Path other) {
        return new ReadContext(other, variables, interpolates, disk, warnings);
    }

    ReadContext beside(Path file) {
        return in(Objects.requireNonNullElse(file.getParent(), file));
    }

    /** With values for the variables that have none so far. */
    ReadContext withDefaults(Map<String, String> defaults) {
        return new ReadContext(directory, name -> variable(name).or(() -> Optional.ofNullable(defaults.get(name))),
                interpolates, disk, warnings);
    }

    /** Whether it has a variable left in it, so that nobody knows yet what it means. */
    boolean isOpen(YamlValue value) {
        return !interpolates && value.isText() && value.text().contains("$");
    }

    /** The absolute path that a value means. */
    Path path(YamlValue value) {
        String path = value.text();
        if (path.equals("~") || path.startsWith("~/")) {
            path = variable("HOME").orElseThrow(() -> value.fault("HOME is not set: write the path without ~"))
                    + path.substring(1);
        }
        try {
            return directory.resolve(path).normalize();
        } catch (InvalidPathException e) {
            throw value.invalid("a path that this machine's locale can express");
        }
    }
}
