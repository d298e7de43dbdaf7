package dev.mure.manager.replication.raft.disk;

import dev.mure.node.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The file that marks a forced recovery until the replicated state records it. */
public record RecoveryMarker(RaftSettings settings) {

    /** The file's content if the member's address differs from the one that the agents use. */
    private static final String MOVED = "moved";

    public void write(boolean moved) throws IOException {
        DurableFiles.replace(file(), (moved ? MOVED : ""));
    }

    public boolean exists() {
        return Files.exists(file());
    }

    /** True if the recovery gave the member a new address, which the agents do not have yet. */
    public boolean hasMoved() throws IOException {
        return exists() && Files.readString(file()).equals(MOVED);
    }

    /** Deletes the marker. While it exists, each term of this member demotes all other managers. */
    public void delete() throws IOException {
        Files.deleteIfExists(file());
        DurableFiles.sync(settings.dataDir());
    }

    private Path file() {
        return settings.dataDir().resolve("raft-recovered");
    }
}
