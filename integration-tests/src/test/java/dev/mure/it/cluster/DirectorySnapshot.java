package dev.mure.it.cluster;

import dev.mure.lab.internal.TestDirectory;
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
    private final TestDirectory backup = TestDirectory.create();

    private DirectorySnapshot(Path directory) {
        this.directory = directory;
    }

    /** Copies a directory, which must not be modified concurrently. */
    public static DirectorySnapshot of(Path directory) {
        DirectorySnapshot snapshot = new DirectorySnapshot(directory);
        copy(directory, snapshot.backup.path());
        return snapshot;
    }

    /** Returns the non-empty regular files, relative to the directory. Sockets are excluded. */
    public List<Path> files() {
        return files(backup.path());
    }

    /** Restores the directory to the contents of this snapshot. */
    public void restore() {
        TestDirectory.delete(directory);
        copy(backup.path(), directory);
    }

    private static List<Path> files(Path root) {
        try (Stream<Path> paths = Files.walk(root)) {
            return paths
                    .filter(path -> Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS) && path.toFile().length() > 0)
                    .map(root::relativize)
                    .sorted().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void copy(Path from, Path to) {
        try (Stream<Path> paths = Files.walk(from)) {
            for (Path path : paths.toList()) {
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
        backup.close();
    }
}
