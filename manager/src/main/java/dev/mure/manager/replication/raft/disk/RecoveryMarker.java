package dev.mure.manager.replication.raft.disk;

import dev.mure.node.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The file that marks a forced recovery until the replicated state records it. */
public final class RecoveryMarker {

    /** The file's content if the member's address differs from the one that the agents use. */
    private static final String MOVED = "moved";

    private RecoveryMarker() {}

    public static void write(RaftSettings settings, boolean moved) throws IOException {
        DurableFiles.replace(file(settings), (moved ? MOVED : ""));
    }

    public static boolean exists(RaftSettings settings) {
        return Files.exists(file(settings));
    }

    /** True if the recovery gave the member a new address. */
    public static boolean hasMoved(RaftSettings settings) throws IOException {
        return exists(settings) && Files.readString(file(settings)).equals(MOVED);
    }

    public static void delete(RaftSettings settings) throws IOException {
        Files.deleteIfExists(file(settings));
        DurableFiles.sync(settings.dataDir());
    }

    private static Path file(RaftSettings settings) {
        return settings.dataDir().resolve("raft-recovered");
    }
}
