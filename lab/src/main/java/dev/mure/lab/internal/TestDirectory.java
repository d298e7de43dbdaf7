package dev.mure.lab.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** A temporary directory. Its path is short, because Unix socket paths are limited to about a hundred characters. */
public record TestDirectory(Path path) implements AutoCloseable {

    /** Creates a temporary directory. */
    public static TestDirectory create() {
        try {
            return new TestDirectory(Files.createTempDirectory("mure-it-").toRealPath());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a subdirectory, creating it if necessary. */
    public Path subdirectory(String name) {
        try {
            return Files.createDirectories(path.resolve(name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        delete(path);
    }

    /** Deletes the content of a directory, but not the directory itself. */
    public static void empty(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            entries.forEach(TestDirectory::delete);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Deletes a directory recursively. Tolerates files that disappear concurrently. */
    public static void delete(Path directory) {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (NoSuchFileException e) {
            delete(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
