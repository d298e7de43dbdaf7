package dev.mure.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/** Where libraries bring their native code to before they load it: nothing can be loaded from a disk that is mounted with {@code noexec}. */
public final class NativeLibraryDirectory {

    private static final String OF_NETTY = "io.netty.native.workdir";

    private NativeLibraryDirectory() {}

    /** Takes the other directory if it has to be. To be called before there is any connection. */
    public static void choose(Path other) {
        if (System.getProperty(OF_NETTY) == null && !canExecute(Path.of(System.getProperty("java.io.tmpdir")))
                && canExecute(other)) {
            System.setProperty(OF_NETTY, other.toString());
        }
    }

    private static boolean canExecute(Path directory) {
        try {
            Path file = Files.createTempFile(directory, "mure", "",
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            try {
                return Files.isExecutable(file);
            } finally {
                Files.delete(file);
            }
        } catch (IOException e) {
            return false;
        }
    }
}
