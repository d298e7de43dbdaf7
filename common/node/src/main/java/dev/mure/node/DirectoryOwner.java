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
 * Lets several users work on one directory: what root writes, as an agent or by hand, belongs to whom the directory belongs, or a manager that runs as
 * that user could not read it.
 */
final class DirectoryOwner {

    private static final String ROOT = "root";

    private DirectoryOwner() {}

    /** Gives a file or directory that root just made to the owner of the directory that it is in. */
    static void take(Path made) throws IOException {
        PosixFileAttributes own =
                Files.readAttributes(made, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        PosixFileAttributes directory = Files.readAttributes(DurableFile.directoryOf(made), PosixFileAttributes.class);
        if (own.owner().getName().equals(ROOT) && !directory.owner().equals(own.owner())) {
            PosixFileAttributeView view =
                    Files.getFileAttributeView(made, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
            view.setGroup(directory.group());
            view.setOwner(directory.owner());
        }
    }

    /**
     * Gives all that root left in a directory to the owner of that directory, also what libraries wrote.
     *
     * @param except a directory in it that stays as it is
     */
    static void takeAll(Path directory, Path except) throws IOException {
        // Others can't give away what is root's, such as the socket of an agent beside them.
        if (!ROOT.equals(System.getProperty("user.name")) || Files.getOwner(directory).getName().equals(ROOT)) {
            return;
        }
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path inside, BasicFileAttributes attributes) throws IOException {
                if (inside.equals(except)) {
                    return FileVisitResult.SKIP_SUBTREE;
                }
                return inside.equals(directory) ? FileVisitResult.CONTINUE : visitFile(inside, attributes);
            }

            @Override
            public FileVisitResult visitFile(Path inside, BasicFileAttributes attributes) throws IOException {
                take(inside);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path inside, IOException failure) throws IOException {
                if (failure instanceof NoSuchFileException) {
                    return FileVisitResult.CONTINUE;
                }
                throw failure;
            }
        });
    }
}
