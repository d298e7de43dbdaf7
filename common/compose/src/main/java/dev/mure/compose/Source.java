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
 * @param folder where relative paths begin
 * @param interpolates else variables stay in the text
 */
record Source(Path folder, Function<String, Optional<String>> variables, boolean interpolates, Disk disk,
        Warnings warnings) {
    Optional<String> variable(String name) {
        return variables.apply(name);
    }

    Budget budget() {
        return disk.budget();
    }

    Source in(Path other) {
        return new Source(other, variables, interpolates, disk, warnings);
    }

    Source beside(Path file) {
        return in(Objects.requireNonNullElse(file.getParent(), file));
    }

    /** With values for the variables that have none so far. */
    Source withDefaults(Map<String, String> defaults) {
        return new Source(folder, name -> variable(name).or(() -> Optional.ofNullable(defaults.get(name))),
                interpolates, disk, warnings);
    }

    /** Whether it has a variable left in it, so that nobody knows yet what it means. */
    boolean isOpen(Value value) {
        return !interpolates && value.isText() && value.text().contains("$");
    }

    /** The absolute path that a value means. */
    Path path(Value value) {
        String path = value.text();
        if (path.equals("~") || path.startsWith("~/")) {
            path = variable("HOME").orElseThrow(() -> value.fault("HOME is not set: write the path without ~"))
                    + path.substring(1);
        }
        try {
            return folder.resolve(path).normalize();
        } catch (InvalidPathException e) {
            throw value.invalid("a path that this machine's locale can express");
        }
    }
}
