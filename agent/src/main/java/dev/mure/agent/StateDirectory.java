package dev.mure.agent;

import dev.mure.node.DurableFiles;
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
    static final String DEFAULT_NAME = "agent";

    private StateDirectory() {}

    /**
     * Creates the state directory if it is missing, by moving the default one out of the data directory if that exists.
     */
    static Path open(Path dataDir, Path state) throws IOException {
        Path defaultDir = dataDir.resolve(DEFAULT_NAME).toAbsolutePath().normalize();
        Path target = state.toAbsolutePath().normalize();
        if (target.equals(defaultDir)) {
            return target;
        }
        if (!Files.exists(target) && Files.isDirectory(defaultDir, LinkOption.NOFOLLOW_LINKS)) {
            Files.move(defaultDir, target);
            // Tasks that are already running record their exit under the path that they were started with.
            Files.createSymbolicLink(defaultDir, target);
        }
        Files.createDirectories(target,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rwx------"));
        return target;
    }

    /**
     * Returns the file for the node's WireGuard key, after deleting a key that belongs to another node id. The state
     * directory can outlive the data directory, and a rejoined clone would attract its original's traffic. A key
     * without a recorded owner is kept.
     */
    static Path meshKeyFile(Path state, String nodeId) throws IOException {
        Path key = state.resolve("mesh-key");
        Path owner = state.resolve("mesh-key-owner");
        if (Files.exists(owner)) {
            if (Files.readString(owner).strip().equals(nodeId)) {
                return key;
            }
            Files.deleteIfExists(key);
        }
        DurableFiles.replace(owner, nodeId + "\n");
        return key;
    }
}
