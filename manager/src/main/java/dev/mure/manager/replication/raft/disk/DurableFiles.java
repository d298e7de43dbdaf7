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

/** Files that are there, whole, after a power loss. */
public final class DurableFiles {

    private DurableFiles() {}

    /** Writes a small file: the old content or the new one is there, never a part. */
    public static void write(Path file, byte[] content) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
        Files.write(temporary, content);
        force(temporary);
        publish(temporary, file);
    }

    /** Gives a file that was forced to disk its name. */
    static void publish(Path temporary, Path file) throws IOException {
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        Path directory = file.getParent();
        if (directory != null) {
            force(directory);
        }
    }

    /** Forces a file, or the names in a directory, to disk. */
    public static void force(Path path) throws IOException {
        StandardOpenOption mode = Files.isDirectory(path) ? StandardOpenOption.READ : StandardOpenOption.WRITE;
        try (FileChannel channel = FileChannel.open(path, mode)) {
            channel.force(true);
        }
    }

    /** Forces everything below a directory to disk. */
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

    /** The directory and what is below it, the deepest first; nothing if it is not there. */
    private static List<Path> tree(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.sorted(Comparator.reverseOrder()).toList();
        }
    }

    /** The entries of a directory by name; none if it is not there. */
    public static List<Path> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.sorted().toList();
        }
    }
}
