package dev.mure.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Selects the directory to which libraries extract their native code, because code cannot be loaded from a file system
 * mounted with {@code noexec}.
 */
public final class NativeLibraryDirectory {

    private static final String NETTY_WORKDIR_PROPERTY = "io.netty.native.workdir";
    private static final String ZSTD_WORKDIR_PROPERTY = "ZstdTempFolder";

    private NativeLibraryDirectory() {}

    /**
     * Switches to the fallback directory if the temporary directory does not allow execution. Must be called before any
     * connection is opened or any layer is decompressed.
     */
    public static void configure(Path fallback) {
        if (System.getProperty(NETTY_WORKDIR_PROPERTY) == null
                && !canExecute(Path.of(System.getProperty("java.io.tmpdir")))
                && canExecute(fallback)) {
            System.setProperty(NETTY_WORKDIR_PROPERTY, fallback.toString());
            System.setProperty(ZSTD_WORKDIR_PROPERTY, fallback.toString());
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
