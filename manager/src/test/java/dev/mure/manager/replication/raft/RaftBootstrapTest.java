package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.lab.FreePorts;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("long")
@Tag("raft")
class RaftBootstrapTest {

    @TempDir
    Path dir;

    @Test
    void reportsAPortInUseInOneLineAndStartsOnAnother() throws Exception {
        try (ServerSocket occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            RaftSettings settings = TestCluster.settings(dir, occupied.getLocalPort());
            assertThatThrownBy(() -> RaftBootstrap.initialise(settings, "c", "n", TestCluster.plaintextEnvironment()))
                    .isInstanceOf(RaftStartException.class)
                    .hasMessageStartingWith("can't listen on port " + occupied.getLocalPort())
                    .hasMessageNotContaining("\n");
        }
        try (RaftMember member = RaftBootstrap.initialise(TestCluster.settings(dir, FreePorts.next()), "c", "n",
                TestCluster.plaintextEnvironment())) {
            assertThat(member.openTerm().isPresent() || member.leaderPeerId().isPresent()).isTrue();
        }
    }

    @Test
    void rejectsADirectoryInUse() throws Exception {
        try (RaftMember member = RaftBootstrap.initialise(TestCluster.settings(dir, FreePorts.next()), "c", "n",
                TestCluster.plaintextEnvironment())) {
            RaftSettings sameDirectory = TestCluster.settings(dir, FreePorts.next());
            assertThatThrownBy(() -> RaftBootstrap.restart(sameDirectory, TestCluster.plaintextEnvironment()))
                    .isInstanceOf(RaftStartException.class)
                    .hasMessageContaining("in use by another process");
            assertThat(member.fatalError()).isNotDone();
        }
    }

    @Test
    void restartFailsOnAnEmptyDirectory() {
        assertThatThrownBy(
                () -> RaftBootstrap.restart(TestCluster.settings(dir, 1), TestCluster.plaintextEnvironment()))
                .isInstanceOf(RaftStartException.class)
                .hasMessageContaining("no cluster");
    }

    @Test
    void rejectsInvalidTimeouts() {
        RaftSettings settings = TestCluster.settings(dir, 1);
        assertThatThrownBy(() -> settings.withElectionTimeout(Duration.ofMillis(300), Duration.ofMillis(300)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> TestCluster.withCommitTimeout(settings, Duration.ofMillis(1)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aLongElectionTimeoutRaisesTheCommitTimeout() {
        RaftSettings settings = RaftSettings.of(Path.of("unused"), "", 1, "127.0.0.1:1")
                .withElectionTimeout(Duration.ofSeconds(10), Duration.ofSeconds(20));
        assertThat(settings.commitTimeout()).hasSeconds(20);
    }
}
