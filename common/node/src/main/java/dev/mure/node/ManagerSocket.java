package dev.mure.node;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Where a manager of this machine listens unless it was told another place. */
public final class ManagerSocket {

    /** In the data directory. */
    public static final String NAME = "mure.sock";

    private static final Path OF_SERVICE = Path.of("/run/mure", NAME);
    private static final Path DATA_OF_SERVICE = Path.of("/var/lib/mure");

    private ManagerSocket() {}

    /** That of the manager of a data directory; empty if it is not there. */
    public static Optional<Path> of(Path dataDir) {
        Path directory = dataDir.toAbsolutePath().normalize();
        return Stream.of(directory.resolve(NAME), directory.equals(DATA_OF_SERVICE) ? OF_SERVICE : directory.resolve(NAME))
                .filter(Files::exists)
                .findFirst();
    }
}
