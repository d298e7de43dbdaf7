package dev.mure.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Where in the machine's shared memory a node without root keeps what must not reach a disk. */
public final class SharedMemoryDirectory {

    private SharedMemoryDirectory() {}

    /** A directory of that node alone, whether it is there or not; empty if this user can't write to memory. */
    public static Optional<Path> directory(String nodeId) {
        return Stream.of("/run", "/dev/shm").map(Path::of).filter(SharedMemoryDirectory::isOpen).findFirst()
                .map(memory -> memory.resolve("mure-" + nodeId));
    }

    private static boolean isOpen(Path directory) {
        try {
            return Files.isWritable(directory) && Files.getFileStore(directory).type().equals("tmpfs");
        } catch (IOException e) {
            return false;
        }
    }
}
