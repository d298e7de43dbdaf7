package dev.mure.it.fault;

import static org.awaitility.Awaitility.await;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the snapshot from which a manager will restore its state. */
final class ManagerSnapshots {

    private ManagerSnapshots() {}

    static Optional<Path> newest(ManagerNode manager) throws IOException {
        try (Stream<Path> groups = Files.list(manager.dataDir().resolve("raft"));
                Stream<Path> files = Files.list(groups.findAny().orElseThrow().resolve("sm"))) {
            return files.filter(file -> file.getFileName().toString().matches("snapshot\\.\\d+_\\d+"))
                    .max(Comparator.comparingLong(
                            file -> Long.parseLong(file.getFileName().toString().replaceFirst(".*_", ""))));
        }
    }

    /** Waits for a snapshot of all that the manager has applied. The cluster must be written to meanwhile. */
    static void awaitNext(ManagerNode manager) throws IOException {
        // The first may have been under way already.
        for (int i = 0; i < 2; i++) {
            Optional<Path> before = newest(manager);
            await("a snapshot of " + manager.name()).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .until(() -> !newest(manager).equals(before));
        }
    }
}
