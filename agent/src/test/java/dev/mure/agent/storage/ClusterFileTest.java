package dev.mure.agent.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterFileTest {

    @TempDir
    Path directory;

    @Test
    void persistsTheClusterRecord() throws Exception {
        try (ClusterFile file = ClusterFile.open(directory)) {
            assertThat(file.record()).isEqualTo(ClusterRecord.NONE);
            file.update(
                    record -> record.withClusterId("c").withAppliedIndex(2, 30, -5)
                            .withManagers(List.of("a:1", "b:2")));
            file.flush();
            assertThat(directory.resolve("cluster"))
                    .hasContent("cluster=c\nepoch=2\nindex=30\nmanagers=a:1,b:2\nleadership=-5\nsettled=\n");
        }
        try (ClusterFile file = ClusterFile.open(directory)) {
            assertThat(file.record())
                    .isEqualTo(new ClusterRecord("c", 2, 30, -5, List.of("a:1", "b:2"), Optional.of(""), ""));
        }
    }

    /** The state directory may outlive the data directory, which a user empties to join a clone as a new node. */
    @Test
    void aRefusalSurvivesARestartButNotANewNodeId() throws Exception {
        try (ClusterFile file = ClusterFile.open(directory)) {
            file.update(record -> record.withRefusal("n1", "p1"));
        }
        try (ClusterFile file = ClusterFile.open(directory)) {
            assertThat(file.record().refusedAs("n1")).isEqualTo("p1");
            assertThat(file.record().refusedAs("n2")).isEmpty();
        }
    }

    /** Otherwise an upgraded agent would be treated as a newly joined node. */
    @Test
    void aFileOfAnOlderVersionCountsAsCleanedUp() throws Exception {
        Files.writeString(directory.resolve("cluster"), "cluster=c\nepoch=2\nindex=30\nmanagers=a:1,b:2\n");
        try (ClusterFile file = ClusterFile.open(directory)) {
            assertThat(file.record().isCleanedUp("n1")).isTrue();
            assertThat(file.record().withCleanedUpNode("n1").isCleanedUp("n2")).isFalse();
            assertThat(ClusterRecord.NONE.isCleanedUp("n1")).isFalse();
        }
    }

    @Test
    void writesChangesWithoutAnExplicitFlush() throws Exception {
        try (ClusterFile file = ClusterFile.open(directory)) {
            file.update(record -> record.withAppliedIndex(1, 7, 0));
            await().atMost(Duration.ofSeconds(10)).untilAsserted(
                    () -> assertThat(directory.resolve("cluster")).content().contains("index=7"));
        }
    }

    @Test
    void namesACorruptClusterFile() throws Exception {
        Files.writeString(directory.resolve("cluster"), "epoch=x\n");
        assertThatIOException().isThrownBy(() -> ClusterFile.open(directory))
                .withMessageContaining("cluster is damaged");
    }
}
