package dev.mure.node;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Locates the default Unix socket of a local manager. */
public final class ManagerSocket {

    /** The socket's file name in the data directory. */
    public static final String NAME = "mure.sock";

    private static final Path SERVICE_SOCKET = Path.of("/run/mure", NAME);
    private static final Path SERVICE_DATA_DIR = Path.of("/var/lib/mure");

    private ManagerSocket() {}

    /** Returns the socket of the manager that uses the data directory; empty if the socket does not exist. */
    public static Optional<Path> of(Path dataDir) {
        Path directory = dataDir.toAbsolutePath().normalize();
        return Stream
                .of(directory.resolve(NAME),
                        directory.equals(SERVICE_DATA_DIR) ? SERVICE_SOCKET : directory.resolve(NAME))
                .filter(Files::exists)
                .findFirst();
    }
}
