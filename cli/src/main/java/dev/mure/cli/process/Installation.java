package dev.mure.cli.process;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The distribution that a command line is part of.
 *
 * @param root the directory with {@code bin}, {@code lib} and {@code docs}
 */
public record Installation(Path root) {

    /** Empty unless {@code bin/mure} started this process. */
    public static Optional<Installation> ofThisProcess() {
        return Optional.ofNullable(System.getProperty("mure.launcher"))
                .map(launcher -> new Installation(Path.of(launcher, "../..").normalize()));
    }

    /** The pages of the manual. */
    public Path docs() {
        return root.resolve("docs");
    }

    /** The jars, and for each program a file that lists its own. */
    public Path lib() {
        return root.resolve("lib");
    }
}
