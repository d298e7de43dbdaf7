package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.SmallDisk;

/** Fills a manager's disk while the manager is writing, then frees the space. */
record FullDiskFault(ClusterHarness cluster, ManagerNode manager, SmallDisk disk) {

    private static final int EXIT_START_FAILED = 1;
    private static final int EXIT_LOG_FAILED = 71;

    static FullDiskFault of(ClusterHarness cluster, ManagerNode manager) {
        return new FullDiskFault(cluster, manager, cluster.disk(manager));
    }

    /**
     * Asserts that the manager exits with an explanation and fails to start while the disk is full, then frees the
     * space and restarts the manager.
     */
    void inject() {
        try {
            disk.fill();
            assertThat(manager.process().awaitExit()).as("exit code with a full disk").isEqualTo(EXIT_LOG_FAILED);
            assertThat(manager.process().log()).contains("the log can't be written", "No space left on device");
            manager.process().start();
            assertThat(manager.process().awaitExit()).as("exit code of a start with a full disk")
                    .isEqualTo(EXIT_START_FAILED);
            assertThat(manager.process().log()).contains(
                    "mure manager: only 0 MiB are free on the disk of " + manager.dataDir() + ": free up at least");
        } finally {
            disk.free();
        }
        manager.process().start();
    }
}
