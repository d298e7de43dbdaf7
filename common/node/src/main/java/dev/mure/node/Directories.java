package dev.mure.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Lists and deletes directories. A directory that does not exist counts as empty. */
public final class Directories {

    private Directories() {}

    /** Returns a directory's entries, sorted by name. */
    public static List<Path> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.sorted().toList();
        }
    }

    /** Deletes recursively, without following links. */
    public static void deleteTree(Path directory) throws IOException {
        for (Path path : tree(directory)) {
            Files.deleteIfExists(path);
        }
    }

    /** Returns the directory and everything below it, deepest first. */
    static List<Path> tree(Path directory) throws IOException {
        if (!Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.sorted(Comparator.reverseOrder()).toList();
        }
    }
}
