package dev.mure.agent;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Where an agent keeps what is its own. An agent that runs as root beside a manager that does not must not keep it in their common directory:
 * whom a directory belongs to can exchange what root runs from it.
 */
final class StateDirectory {

    /** Its name in the data directory. */
    static final String USUAL = "agent";

    private StateDirectory() {}

    /** Makes it if it is not there, out of the one in the data directory if there is one. */
    static Path open(Path dataDir, Path state) throws IOException {
        Path before = dataDir.resolve(USUAL).toAbsolutePath().normalize();
        Path wanted = state.toAbsolutePath().normalize();
        if (wanted.equals(before)) {
            return wanted;
        }
        if (!Files.exists(wanted) && Files.isDirectory(before, LinkOption.NOFOLLOW_LINKS)) {
            Files.move(before, wanted);
            // Tasks that run since then write down their end by the path that they were started with.
            Files.createSymbolicLink(before, wanted);
        }
        Files.createDirectories(wanted,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Files.setPosixFilePermissions(wanted, PosixFilePermissions.fromString("rwx------"));
        return wanted;
    }
}
