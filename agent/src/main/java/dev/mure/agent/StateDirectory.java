package dev.mure.agent;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * The directory for an agent's private state. An agent that runs as root alongside an unprivileged manager must not use
 * their shared data directory, because the owner of a directory can replace the files that root executes from it.
 */
final class StateDirectory {

    /** Name of the default state directory within the data directory. */
    static final String USUAL = "agent";

    private StateDirectory() {}

    /**
     * Creates the state directory if it is missing, by moving the default one out of the data directory if that exists.
     */
    static Path open(Path dataDir, Path state) throws IOException {
        Path before = dataDir.resolve(USUAL).toAbsolutePath().normalize();
        Path wanted = state.toAbsolutePath().normalize();
        if (wanted.equals(before)) {
            return wanted;
        }
        if (!Files.exists(wanted) && Files.isDirectory(before, LinkOption.NOFOLLOW_LINKS)) {
            Files.move(before, wanted);
            // Tasks that are already running record their exit under the path that they were started with.
            Files.createSymbolicLink(before, wanted);
        }
        Files.createDirectories(wanted,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Files.setPosixFilePermissions(wanted, PosixFilePermissions.fromString("rwx------"));
        return wanted;
    }
}
