package dev.mure.testing;

import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the third-party programs that {@code integration-tests/install-tools} installs. A test whose program is missing
 * is skipped, or fails with {@code -Dmure.tools=required}.
 */
public final class ThirdPartyTools {

    private static final Path PREFIX = Path.of(System.getenv().getOrDefault("MURE_TEST_TOOLS", "/var/tmp/mure-peers"));

    private ThirdPartyTools() {}

    /** Returns the executable of that name, such as {@code traefik}. */
    public static Path program(String name) {
        return file("bin/" + name);
    }

    /** Finds an optional program that the user has installed, such as one that benchmarks compare Mure with. */
    public static Optional<Path> findOnPath(String name) {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Returns a program from a package of the distribution, such as {@code pebble}. */
    public static Path packaged(String name) {
        return findOnPath(name).orElseGet(() -> missing(name + " is not installed: .ci/run lists the packages"));
    }

    /** Returns an installed file or directory by its path below the installation's prefix. */
    public static Path file(String relativePath) {
        Path path = PREFIX.resolve(relativePath);
        return Files.exists(path) ? path : missing(path + " is not installed: run integration-tests/install-tools");
    }

    private static Path missing(String message) {
        return "required".equals(System.getProperty("mure.tools")) ? fail(message) : abort(message);
    }
}
