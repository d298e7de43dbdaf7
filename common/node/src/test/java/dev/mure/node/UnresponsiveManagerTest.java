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

    private void make(String directory, String file) throws IOException {
        Files.createFile(Files.createDirectories(root.resolve(directory)).resolve(file));
    }

    @Test
    void theAdviceFitsHowTheManagerWasStarted() throws IOException {
        UnresponsiveManager here = new UnresponsiveManager(root);
        Path service = root.resolve("var/lib/mure");
        Path byHand = root.resolve("srv/my node");
        make("var/lib/mure", "raft-identity");
        make("srv/my node", "raft-identity");
        assertThat(here.diagnose(service)).contains("its manager is not running: mure manager --data-dir " + service);
        make("usr/lib/systemd/system", "mure-manager.service");
        assertThat(here.diagnose(service)).contains("its manager is not running: systemctl start mure-manager");
        assertThat(here.diagnose(byHand))
                .contains("its manager is not running: mure manager --data-dir '" + byHand + "'");
        assertThat(here.diagnose(root.resolve("srv"))).isEmpty();
    }

    /** Members of the service's group can use the service, but cannot read its directory. */
    @Test
    void whoMayNotLookIntoTheDirectoryIsToldToStartTheService() throws IOException {
        UnresponsiveManager here = new UnresponsiveManager(root);
        make("usr/lib/systemd/system", "mure-manager.service");
        assertThat(here.diagnoseService()).as("installed, and nothing more").isEmpty();
        make("etc/systemd/system/multi-user.target.wants", "mure-manager.service");
        assertThat(here.diagnoseService()).contains("its manager is not running: systemctl start mure-manager");
        make("run/mure", "mure.sock");
        assertThat(here.diagnoseService()).isEmpty();
        assertThat(here.isServiceEnabled()).isTrue();
    }

    @Test
    void aManagerThatRunsIsNotSaidToBeStopped() throws IOException {
        Path directory = Files.createDirectory(root.resolve("node"));
        try (FileLock lock = DataDirectory.open(directory).lock("manager").orElseThrow()) {
            assertThat(lock.isValid()).isTrue();
            assertThat(DataDirectory.isLocked(directory, "manager", Path.of("/proc/locks"))).isTrue();
        }
        assertThat(DataDirectory.isLocked(directory, "manager", Path.of("/proc/locks"))).isFalse();
    }
}
