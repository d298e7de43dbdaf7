package dev.mure.lab;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A small file system that a test can fill. Requires root. */
public final class SmallDisk {

    static final int SIZE_BYTES = 128 << 20;
    private static final int BLOCK_BYTES = 4096;

    private final Path directory;

    SmallDisk(Path directory) {
        this.directory = directory;
    }

    /** True if this process is permitted to mount one. */
    public static boolean isPossible() {
        try (ClusterDirectory probe = ClusterDirectory.create("mure-disk-")) {
            mount(probe.subdirectory("disk"));
            return true;
        } catch (LabFailure | UncheckedIOException e) {
            return false;
        }
    }

    /** Mounts a disk on the directory. It is unmounted when the enclosing {@link ClusterDirectory} is closed. */
    static SmallDisk mount(Path directory) {
        SystemCommand.run(
                List.of("mount", "-t", "tmpfs", "-o", "mode=700,size=" + SIZE_BYTES, "tmpfs", directory.toString()));
        return new SmallDisk(directory);
    }

    /** Uses up all free space. */
    public void fill() {
        try (OutputStream out = Files.newOutputStream(ballast())) {
            byte[] block = new byte[BLOCK_BYTES];
            for (int written = 0; written < SIZE_BYTES; written += BLOCK_BYTES) {
                out.write(block);
            }
        } catch (IOException e) {
            // The disk is full.
        }
    }

    /** Frees the space used by {@link #fill}. */
    public void free() {
        try {
            if (Files.exists(ballast())) {
                // Truncated first: a child process that is just starting may still hold the file open.
                Files.write(ballast(), new byte[0]);
                Files.delete(ballast());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path ballast() {
        return directory.resolve("ballast");
    }
}
