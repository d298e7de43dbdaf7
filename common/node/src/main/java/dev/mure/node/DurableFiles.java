package dev.mure.node;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Objects;

/**
 * Writes small files atomically and durably: after a power loss, a file has either its complete old content or its
 * complete new content.
 */
public final class DurableFiles {

    private DurableFiles() {}

    /** Replaces the file's content. */
    public static void replace(Path file, String content) throws IOException {
        publish(writeTemporary(file, content), file);
    }

    /** Replaces the file's content. */
    public static void replace(Path file, byte[] content) throws IOException {
        publish(writeTemporary(file, content), file);
    }

    /** Atomically renames a synced temporary file to its final name, and syncs the directory. */
    public static void publish(Path temporary, Path file) throws IOException {
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        sync(directoryOf(file));
    }

    /** Replaces the content of an existing file, preserving its owner, group and permissions. */
    public static void replaceContent(Path file, String content) throws IOException {
        PosixFileAttributes original = Files.readAttributes(file, PosixFileAttributes.class);
        Path temporary = writeTemporary(file, content);
        try {
            PosixFileAttributeView view =
                    Files.getFileAttributeView(temporary, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
            view.setGroup(original.group());
            view.setOwner(original.owner());
            view.setPermissions(original.permissions());
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(temporary);
        }
        sync(directoryOf(file));
    }

    /**
     * Creates the file unless it exists. If several processes try concurrently, exactly one succeeds.
     *
     * @return true if this call created the file
     */
    public static boolean createIfAbsent(Path file, String content) throws IOException {
        Path temporary = writeTemporary(file, content);
        try {
            // A hard link, unlike a rename, fails when the target exists.
            Files.createLink(file, temporary);
            sync(directoryOf(file));
            return true;
        } catch (FileAlreadyExistsException e) {
            return false;
        } finally {
            Files.delete(temporary);
        }
    }

    /** Syncs a file, or a directory's entries, to disk. */
    public static void sync(Path path) throws IOException {
        StandardOpenOption mode = Files.isDirectory(path) ? StandardOpenOption.READ : StandardOpenOption.WRITE;
        try (FileChannel channel = FileChannel.open(path, mode)) {
            channel.force(true);
        }
    }

    /** Syncs a directory and everything below it to disk. */
    public static void syncTree(Path directory) throws IOException {
        for (Path path : Directories.tree(directory)) {
            sync(path);
        }
    }

    private static Path writeTemporary(Path file, String content) throws IOException {
        return writeTemporary(file, content.getBytes(StandardCharsets.UTF_8));
    }

    private static Path writeTemporary(Path file, byte[] content) throws IOException {
        Path temporary = Files.createTempFile(directoryOf(file), file.getFileName() + ".", ".tmp");
        try (FileChannel channel = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        } catch (IOException e) {
            // Each attempt on a full disk would leave another file.
            Files.deleteIfExists(temporary);
            throw e;
        }
        DirectoryOwner.inherit(temporary);
        return temporary;
    }

    /** Returns the file's parent directory. */
    public static Path directoryOf(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent(), "a file always has a parent directory");
    }
}
