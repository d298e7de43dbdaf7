package dev.mure.compose;

import dev.mure.compose.yaml.ExpansionBudget;
import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * The context in which the values of a compose file are resolved.
 *
 * @param directory the base directory for relative paths
 * @param interpolates if false, variables are left unresolved
 */
record ReadContext(Path directory, Function<String, Optional<String>> variables, boolean interpolates,
        ComposeFileSystem fileSystem,
        WarningCollector warnings) {
    Optional<String> variable(String name) {
        return variables.apply(name);
    }

    ExpansionBudget budget() {
        return fileSystem.budget();
    }

    ReadContext withDirectory(Path newDirectory) {
        return new ReadContext(newDirectory, variables, interpolates, fileSystem, warnings);
    }

    ReadContext withDirectoryOf(Path file) {
        return withDirectory(Objects.requireNonNullElse(file.getParent(), file));
    }

    /** Returns a context with fallback values for variables that are not yet set. */
    ReadContext withDefaults(Function<String, Optional<String>> defaults) {
        return withVariables(name -> variable(name).or(() -> defaults.apply(name)));
    }

    /** Returns a context in which a variable has the value, unless it has another one that is not empty. */
    ReadContext withDefault(String variable, String value) {
        return withVariables(name -> name.equals(variable)
                ? variable(name).filter(found -> !found.isEmpty()).or(() -> Optional.of(value))
                : variable(name));
    }

    private ReadContext withVariables(Function<String, Optional<String>> newVariables) {
        return new ReadContext(directory, newVariables, interpolates, fileSystem, warnings);
    }

    /** True if the value contains an unresolved variable, so that it cannot be interpreted yet. */
    boolean isUnresolved(YamlValue value) {
        return !interpolates && value.isScalar() && value.text().contains("$");
    }

    /** Resolves a value to an absolute path. */
    Path resolvePath(YamlValue value) {
        String path = value.text();
        if (path.equals("~") || path.startsWith("~/")) {
            path = variable("HOME").orElseThrow(() -> value.error("HOME is not set: write the path without ~"))
                    + path.substring(1);
        }
        try {
            return directory.resolve(path).normalize();
        } catch (InvalidPathException e) {
            throw value.invalidValue("a path that can be encoded in this machine's locale");
        }
    }
}
