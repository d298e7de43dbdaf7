package dev.mure.cli.connect;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** A manager that runs on this machine, as the list of processes has it. Looked for only when nobody answers. */
final class LocalManager {
    private static final Path PROCESSES = Path.of("/proc");
    private static final String MAIN_CLASS = "\0dev.mure.manager.ManagerMain\0";

    private LocalManager() {}

    /** The other user who runs one; empty if nobody does, or the user of this command. */
    static Optional<String> otherUser() {
        try {
            return otherUser(PROCESSES, Files.getOwner(PROCESSES.resolve("self")).getName());
        } catch (IOException | UnsupportedOperationException e) {
            return Optional.empty();
        }
    }

    /**
     * The same.
     *
     * @param processes a directory per process, which has its command line
     */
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
                    // It has just ended, or is hidden from this user.
                }
            }
        }
        return other;
    }
}
