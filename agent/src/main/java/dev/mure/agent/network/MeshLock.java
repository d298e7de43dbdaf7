package dev.mure.agent.network;

import dev.mure.node.FileLocks;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file lock that grants one agent per host the use of an interface. The lock is released when its process exits, so
 * the next agent takes over the existing interface.
 */
final class MeshLock implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MeshLock.class);

    private final Path file;
    private Optional<FileLock> lock = Optional.empty();

    MeshLock(Path file) {
        this.file = file;
    }

    /**
     * Names the lock after the network namespace too, because containers may share a directory and still have their own
     * interfaces.
     */
    static MeshLock of(String device) {
        String name = device;
        try {
            name += "-" + Files.readSymbolicLink(Path.of("/proc/self/ns/net")).toString().replaceAll("\\D", "");
        } catch (IOException e) {
            log.debug("No namespaces", e);
        }
        return new MeshLock(Path.of("/run", name + ".lock"));
    }

    /** Acquires the lock if it is free; returns true if this instance holds it. */
    synchronized boolean tryAcquire() throws IOException {
        if (lock.isEmpty()) {
            lock = FileLocks.tryAcquire(file);
        }
        return lock.isPresent();
    }

    /** Releases the lock and deletes its file. */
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
