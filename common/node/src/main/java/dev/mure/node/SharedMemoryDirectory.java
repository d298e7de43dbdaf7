package dev.mure.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Locates a directory in shared memory where a rootless node stores data that must never be written to disk. */
public final class SharedMemoryDirectory {

    private SharedMemoryDirectory() {}

    /** Returns the node's own directory, which may not exist yet; empty if this user has no writable tmpfs. */
    public static Optional<Path> directory(String nodeId) {
        return Stream.of("/run", "/dev/shm").map(Path::of).filter(SharedMemoryDirectory::isWritableTmpfs).findFirst()
                .map(tmpfs -> tmpfs.resolve("mure-" + nodeId));
    }

    private static boolean isWritableTmpfs(Path directory) {
        try {
            return Files.isWritable(directory) && Files.getFileStore(directory).type().equals("tmpfs");
        } catch (IOException e) {
            return false;
        }
    }
}
