package dev.mure.cli.connect;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Finds managers in the process list of this host. Used only when no manager is reachable. */
final class LocalManager {
    private static final Path PROCESSES = Path.of("/proc");
    private static final String MAIN_CLASS = "\0dev.mure.manager.ManagerMain\0";

    private LocalManager() {}

    /** Returns another user who runs a manager. Empty if there is none, or if the current user runs one. */
    static Optional<String> otherUser() {
        try {
            return otherUser(PROCESSES, Files.getOwner(PROCESSES.resolve("self")).getName());
        } catch (IOException | UnsupportedOperationException e) {
            return Optional.empty();
        }
    }

    /** @param processes a directory in the layout of {@code /proc} */
    static Optional<String> otherUser(Path processes, String self) throws IOException {
        Optional<String> other = Optional.empty();
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(processes, "[0-9]*")) {
            for (Path directory : directories) {
                try {
                    if (Files.readString(directory.resolve("cmdline"), StandardCharsets.ISO_8859_1)
                            .contains(MAIN_CLASS)) {
                        String user = Files.getOwner(directory).getName();
                        if (user.equals(self)) {
                            return Optional.empty();
                        }
                        other = Optional.of(user);
                    }
                } catch (IOException e) {
                    // The process has just exited, or is hidden from this user.
                }
            }
        }
        return other;
    }
}
