package dev.mure.node;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;

/**
 * Lets several users share a directory by transferring the files that root writes, as an agent or manually, to the
 * directory's owner. Otherwise a manager that runs as that owner could not read them.
 */
final class DirectoryOwner {

    private static final String ROOT = "root";

    private DirectoryOwner() {}

    /** Transfers a file or directory that root just created to the owner of its parent directory. */
    static void inherit(Path created) throws IOException {
        PosixFileAttributes fileAttributes =
                Files.readAttributes(created, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        PosixFileAttributes directory =
                Files.readAttributes(DurableFiles.directoryOf(created), PosixFileAttributes.class);
        if (fileAttributes.owner().getName().equals(ROOT) && !directory.owner().equals(fileAttributes.owner())) {
            PosixFileAttributeView view =
                    Files.getFileAttributeView(created, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
            view.setGroup(directory.group());
            view.setOwner(directory.owner());
        }
    }

    /**
     * Transfers everything that root owns in a directory to the directory's owner, including files written by
     * libraries.
     *
     * @param except a subdirectory that is left unchanged
     */
    static void inheritRecursively(Path directory, Path except) throws IOException {
        // Only root can transfer root's files, such as the socket of an agent on the same node.
        if (!ROOT.equals(System.getProperty("user.name")) || Files.getOwner(directory).getName().equals(ROOT)) {
            return;
        }
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path entry, BasicFileAttributes attributes) throws IOException {
                if (entry.equals(except)) {
                    return FileVisitResult.SKIP_SUBTREE;
                }
                return entry.equals(directory) ? FileVisitResult.CONTINUE : visitFile(entry, attributes);
            }

            @Override
            public FileVisitResult visitFile(Path entry, BasicFileAttributes attributes) throws IOException {
                inherit(entry);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path entry, IOException failure) throws IOException {
                if (failure instanceof NoSuchFileException) {
                    return FileVisitResult.CONTINUE;
                }
                throw failure;
            }
        });
    }
}
