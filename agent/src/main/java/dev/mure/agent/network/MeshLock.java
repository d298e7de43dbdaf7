package dev.mure.agent.network;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets one agent of a machine have the interface to other nodes. A lock ends with its program, so the next one takes over what is there. */
final class MeshLock implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MeshLock.class);

    private final Path file;
    private Optional<FileLock> lock = Optional.empty();

    MeshLock(Path file) {
        this.file = file;
    }

    /** Containers may share a directory and yet have interfaces of their own. */
    static MeshLock of(String device) {
        String name = device;
        try {
            name += "-" + Files.readSymbolicLink(Path.of("/proc/self/ns/net")).toString().replaceAll("\\D", "");
        } catch (IOException e) {
            log.debug("No namespaces", e);
        }
        return new MeshLock(Path.of("/run", name + ".lock"));
    }

    /** Whether it is ours. */
    synchronized boolean take() throws IOException {
        if (lock.isEmpty()) {
            FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            try {
                lock = Optional.ofNullable(channel.tryLock());
            } catch (OverlappingFileLockException e) {
                lock = Optional.empty(); // Another agent in this very program.
            } finally {
                if (lock.isEmpty()) {
                    channel.close();
                }
            }
        }
        return lock.isPresent();
    }

    /** Gives it up and leaves no file. */
    synchronized void remove() throws IOException {
        if (lock.isPresent()) {
            Files.deleteIfExists(file);
            close();
        }
    }

    @Override
    public synchronized void close() throws IOException {
        if (lock.isPresent()) {
            lock.get().acquiredBy().close();
            lock = Optional.empty();
        }
    }
}
