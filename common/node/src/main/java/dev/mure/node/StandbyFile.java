package dev.mure.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The file in which a standby manager keeps its state until it is promoted, because its command-line options may be
 * years old by then. An agent that starts the manager on promotion writes it too.
 */
public final class StandbyFile {

    /**
     * The contents of the file.
     *
     * @param managers the managers to query about the node's promotion, HOST:PORT
     * @param demoted true if the manager must wait for a promotion regardless of its options, because the node was a
     *     manager before or its agent has started it
     */
    public record Contents(List<String> managers, boolean demoted) {

        public Contents {
            managers = List.copyOf(managers);
        }
    }

    private static final String MANAGERS_PREFIX = "managers=";
    /** Earlier versions wrote the file only for demoted nodes, so the marker is on the other nodes. */
    private static final String NOT_DEMOTED = "demoted=false";

    private final Path file;

    public StandbyFile(DataDirectory directory) {
        this(directory.path());
    }

    public StandbyFile(Path dataDir) {
        file = dataDir.resolve("standby");
    }

    /** True if the file exists. A manager deletes it once it has joined. */
    public boolean exists() {
        return Files.exists(file);
    }

    /** Reads the file. If it is absent, no manager is known and the node was not demoted. */
    public Contents read() throws IOException {
        if (!exists()) {
            return new Contents(List.of(), false);
        }
        List<String> lines = Files.readString(file).lines().map(String::strip).toList();
        List<String> managers = lines.stream().filter(line -> line.startsWith(MANAGERS_PREFIX))
                .flatMap(line -> Stream.of(line.substring(MANAGERS_PREFIX.length()).split(",", -1)))
                .filter(address -> !address.isEmpty()).toList();
        return new Contents(managers, !lines.contains(NOT_DEMOTED));
    }

    public void write(Contents contents) throws IOException {
        DurableFiles.replace(file,
                (contents.demoted() ? "" : NOT_DEMOTED + "\n") + MANAGERS_PREFIX + String.join(",", contents.managers())
                        + "\n");
    }

    public void delete() throws IOException {
        Files.deleteIfExists(file);
    }
}
