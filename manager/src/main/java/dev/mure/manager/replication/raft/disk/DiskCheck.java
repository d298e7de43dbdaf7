package dev.mure.manager.replication.raft.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Tests whether a member's disk accepts writes. */
public final class DiskCheck {

    private DiskCheck() {}

    /** Returns the path of the file, which exists only during a check. */
    public static Path path(RaftSettings settings) {
        return settings.dataDir().resolve("raft-disk-check");
    }

    /** Writes and syncs a small file. */
    public static void run(RaftSettings settings) throws IOException {
        try (FileChannel file = FileChannel.open(path(settings), StandardOpenOption.CREATE, StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            file.write(ByteBuffer.allocate(1));
            file.force(false);
        }
    }
}
