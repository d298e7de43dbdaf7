package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnresponsiveManagerTest {

    @TempDir
    private Path root;

    private void createFile(String directory, String file) throws IOException {
        Files.createFile(Files.createDirectories(root.resolve(directory)).resolve(file));
    }

    @Test
    void adviceMatchesHowTheManagerWasStarted() throws IOException {
        UnresponsiveManager diagnosis = new UnresponsiveManager(root);
        Path serviceDirectory = root.resolve("var/lib/mure");
        Path manualDirectory = root.resolve("srv/my node");
        createFile("var/lib/mure", "raft-identity");
        createFile("srv/my node", "raft-identity");
        assertThat(diagnosis.diagnose(serviceDirectory))
                .contains("its manager is not running: mure manager --data-dir " + serviceDirectory);
        createFile("usr/lib/systemd/system", "mure-manager.service");
        assertThat(diagnosis.diagnose(serviceDirectory))
                .contains("its manager is not running: systemctl start mure-manager");
        assertThat(diagnosis.diagnose(manualDirectory))
                .contains("its manager is not running: mure manager --data-dir '" + manualDirectory + "'");
        assertThat(diagnosis.diagnose(root.resolve("srv"))).isEmpty();
    }

    /** Members of the service's group can use the service, but cannot read its directory. */
    @Test
    void advisesStartingTheServiceWithoutAccessToItsDirectory() throws IOException {
        UnresponsiveManager diagnosis = new UnresponsiveManager(root);
        createFile("usr/lib/systemd/system", "mure-manager.service");
        assertThat(diagnosis.diagnoseService()).as("installed but not enabled").isEmpty();
        createFile("etc/systemd/system/multi-user.target.wants", "mure-manager.service");
        assertThat(diagnosis.diagnoseService()).contains("its manager is not running: systemctl start mure-manager");
        createFile("run/mure", "mure.sock");
        assertThat(diagnosis.diagnoseService()).isEmpty();
        assertThat(diagnosis.isServiceEnabled()).isTrue();
    }

    @Test
    void runningManagerIsNotReportedAsStopped() throws IOException {
        Path directory = Files.createDirectory(root.resolve("node"));
        try (FileLock lock = DataDirectory.open(directory).lock("manager").orElseThrow()) {
            assertThat(lock.isValid()).isTrue();
            assertThat(DataDirectory.isLocked(directory, "manager", Path.of("/proc/locks"))).isTrue();
        }
        assertThat(DataDirectory.isLocked(directory, "manager", Path.of("/proc/locks"))).isFalse();
    }
}
