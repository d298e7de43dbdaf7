package dev.mure.cli.command.image;

import dev.mure.cli.process.CliEnvironment;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds programs in the user's {@code PATH}. */
final class LocalPrograms {
    private LocalPrograms() {}

    static Optional<Path> find(CliEnvironment environment, String name) {
        String path = Objects.requireNonNullElse(environment.variable("PATH"), "");
        return Stream.of(path.split(File.pathSeparator)).filter(directory -> !directory.isEmpty())
                .map(directory -> Path.of(directory, name))
                .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
                .findFirst();
    }
}
