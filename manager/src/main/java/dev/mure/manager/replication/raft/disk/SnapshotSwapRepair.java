package dev.mure.manager.replication.raft.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers from a crash during snapshot installation. Ratis replaces {@code sm/} with an incoming snapshot in two
 * renames: {@code sm} to {@code sm.tmpDATE}, then {@code tmp/snapshot-ID} to {@code sm}. A crash between them leaves no
 * {@code sm}. The old directory still matches the log, so it is restored, and the leader resends its snapshot.
 */
final class SnapshotSwapRepair {

    private static final Logger log = LoggerFactory.getLogger(SnapshotSwapRepair.class);

    private SnapshotSwapRepair() {}

    static void repair(Path groupDir) throws IOException {
        Path directory = groupDir.resolve("sm");
        List<Path> replaced = DurableFiles.list(groupDir).stream()
                .filter(path -> String.valueOf(path.getFileName()).startsWith("sm.tmp"))
                .toList();
        if (!Files.exists(directory)) {
            if (replaced.isEmpty()) {
                Files.createDirectories(directory);
            } else {
                Path newest = replaced.getLast();
                log.warn("A snapshot was being installed when this manager stopped; going back to {}", newest);
                Files.move(newest, directory, StandardCopyOption.ATOMIC_MOVE);
            }
            DurableFiles.force(groupDir);
        }
        for (Path leftover : replaced) {
            DurableFiles.deleteTree(leftover);
        }
        DurableFiles.deleteTree(groupDir.resolve("tmp"));
    }
}
