package dev.mure.manager.replication.raft.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** File operations whose results survive a power loss intact. */
public final class DurableFiles {

    private DurableFiles() {}

    /** Writes a small file atomically: it has either the old or the new content, never a part. */
    public static void write(Path file, byte[] content) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
        Files.write(temporary, content);
        force(temporary);
        publish(temporary, file);
    }

    /** Atomically renames a synced temporary file to its final name, and syncs the directory. */
    static void publish(Path temporary, Path file) throws IOException {
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        Path directory = file.getParent();
        if (directory != null) {
            force(directory);
        }
    }

    /** Syncs a file, or a directory's entries, to disk. */
    public static void force(Path path) throws IOException {
        StandardOpenOption mode = Files.isDirectory(path) ? StandardOpenOption.READ : StandardOpenOption.WRITE;
        try (FileChannel channel = FileChannel.open(path, mode)) {
            channel.force(true);
        }
    }

    /** Syncs a directory and everything below it to disk. */
    public static void forceTree(Path directory) throws IOException {
        for (Path path : tree(directory)) {
            force(path);
        }
    }

    public static void deleteTree(Path directory) throws IOException {
        for (Path path : tree(directory)) {
            Files.delete(path);
        }
    }

    /** Returns the directory and everything below it, deepest first; empty if it does not exist. */
    private static List<Path> tree(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.sorted(Comparator.reverseOrder()).toList();
        }
    }

    /** Returns a directory's entries, sorted by name; empty if it does not exist. */
    public static List<Path> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.sorted().toList();
        }
    }
}
