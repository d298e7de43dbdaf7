package dev.mure.it.cluster;

import dev.mure.lab.TestFolder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;

/** A copy of a directory, used to restore the directory after a test has corrupted it. */
public final class DirectorySnapshot implements AutoCloseable {

    private final Path directory;
    private final TestFolder kept = TestFolder.create();

    private DirectorySnapshot(Path directory) {
        this.directory = directory;
    }

    /** Copies a directory, which must not be modified concurrently. */
    public static DirectorySnapshot of(Path directory) {
        DirectorySnapshot copy = new DirectorySnapshot(directory);
        copy(directory, copy.kept.path());
        return copy;
    }

    /** Returns the non-empty regular files, relative to the directory. Sockets are excluded. */
    public List<Path> files() {
        return files(kept.path());
    }

    /** Restores the directory to the contents of this snapshot. */
    public void restore() {
        TestFolder.delete(directory);
        copy(kept.path(), directory);
    }

    private static List<Path> files(Path root) {
        try (Stream<Path> all = Files.walk(root)) {
            return all
                    .filter(path -> Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS) && path.toFile().length() > 0)
                    .map(root::relativize)
                    .sorted().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void copy(Path from, Path to) {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path path : all.toList()) {
                Path target = to.resolve(from.relativize(path).toString());
                if (Files.isDirectory(path)) {
                    if (!Files.exists(target)) {
                        Files.createDirectories(target);
                    }
                    Files.setPosixFilePermissions(target, Files.getPosixFilePermissions(path));
                } else if (Files.isRegularFile(path)) {
                    Files.copy(path, target, StandardCopyOption.COPY_ATTRIBUTES);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        restore();
        kept.close();
    }
}
