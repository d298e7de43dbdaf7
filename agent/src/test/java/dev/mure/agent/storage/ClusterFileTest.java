package dev.mure.agent.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import dev.mure.v1.Assignments;
import dev.mure.v1.TaskState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterFileTest {

    @TempDir
    Path directory;

    @Test
    void persistsTheClusterRecord() throws Exception {
        try (ClusterFile file = ClusterFile.open(directory, "n1")) {
            assertThat(file.record()).isEqualTo(ClusterRecord.NONE);
            file.update(
                    record -> record.withClusterId("c").withAppliedIndex(2, 30, -5)
                            .withManagers(List.of("a:1", "b:2")));
            file.flush();
            assertThat(directory.resolve("cluster"))
                    .hasContent("cluster=c\nepoch=2\nindex=30\nmanagers=a:1,b:2\nleadership=-5\nsettled=\n");
        }
        try (ClusterFile file = ClusterFile.open(directory, "n1")) {
            assertThat(file.record())
                    .isEqualTo(new ClusterRecord("c", 2, 30, -5, List.of("a:1", "b:2"), "", ""));
        }
    }

    /** The state directory may outlive the data directory, which a user empties to join a clone as a new node. */
    @Test
    void aRefusalSurvivesARestartButNotANewNodeId() throws Exception {
        try (ClusterFile file = ClusterFile.open(directory, "n1")) {
            file.update(record -> record.withRefusal("n1", "p1"));
        }
        try (ClusterFile file = ClusterFile.open(directory, "n1")) {
            assertThat(file.record().refusedAs("n1")).isEqualTo("p1");
            assertThat(file.record().refusedAs("n2")).isEmpty();
        }
    }

    /** Otherwise an upgraded agent would be treated as a newly joined node. */
    @Test
    void aFileOfAnOlderVersionCountsAsCleanedUp() throws Exception {
        Files.writeString(directory.resolve("cluster"), "cluster=c\nepoch=2\nindex=30\nmanagers=a:1,b:2\n");
        try (ClusterFile file = ClusterFile.open(directory, "n1")) {
            assertThat(file.record().isCleanedUp("n1")).isTrue();
            assertThat(file.record().isCleanedUp("n2")).isFalse();
            assertThat(ClusterRecord.NONE.isCleanedUp("n1")).isFalse();
        }
    }

    @Test
    void writesChangesWithoutAnExplicitFlush() throws Exception {
        try (ClusterFile file = ClusterFile.open(directory, "n1")) {
            file.update(record -> record.withAppliedIndex(1, 7, 0));
            await().atMost(Duration.ofSeconds(10)).untilAsserted(
                    () -> assertThat(directory.resolve("cluster")).content().contains("index=7"));
        }
    }

    @ParameterizedTest
    @CsvSource({"READY, ASSIGNED, false", "RUNNING, ASSIGNED, true", "RUNNING, READY, true", "SHUTDOWN, RUNNING, true",
        "REMOVE, RUNNING, true", "SHUTDOWN, SHUTDOWN, false", "RUNNING, FAILED, false"})
    void onlyStartsAndStopsNeedTheirPositionAtOnce(String desired, String observed, boolean atOnce) {
        assertThat(ClusterFile.hasEffects(assignments(1, TaskState.valueOf("TASK_STATE_" + desired),
                TaskState.valueOf("TASK_STATE_" + observed)))).isEqualTo(atOnce);
    }

    @Test
    void deletingAVolumeNeedsItsPositionAtOnceButDeletingATaskDoesNot() {
        assertThat(ClusterFile.hasEffects(Assignments.newBuilder().addVolumesToDelete("data").build())).isTrue();
        assertThat(ClusterFile.hasEffects(Assignments.newBuilder().addDeletedTaskIds("t1").build())).isFalse();
    }

    @Test
    void writesThePositionOfAStartInPlaceUnlessTheLengthChanges() throws Exception {
        Path path = directory.resolve("cluster");
        try (ClusterFile file = ClusterFile.open(directory, "n1")) {
            List<Object> inodes = new ArrayList<>();
            for (long index = 98; index <= 100; index++) {
                file.onApplied(assignments(index, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_READY));
                String expected = "cluster=\nepoch=0\nindex=" + index + "\nmanagers=\nsettled=\n";
                await().untilAsserted(() -> assertThat(path).hasContent(expected));
                inodes.add(Files.getAttribute(path, "unix:ino"));
            }

            assertThat(inodes.get(1)).isEqualTo(inodes.get(0)).isNotEqualTo(inodes.get(2));
        }
    }

    @Test
    void anInterruptedAgentStoresItsLastPosition() throws Exception {
        try (ClusterFile file = ClusterFile.open(directory, "n1")) {
            file.onApplied(assignments(7, TaskState.TASK_STATE_READY, TaskState.TASK_STATE_ASSIGNED));
            assertThat(file.record().index()).isEqualTo(7);
            assertThat(directory.resolve("cluster")).doesNotExist();
            Thread.currentThread().interrupt();
        }

        assertThat(Thread.interrupted()).isTrue();
        assertThat(directory.resolve("cluster")).content().contains("index=7");
    }

    private static Assignments assignments(long index, TaskState desired, TaskState observed) {
        Assignments.Builder assignments = Assignments.newBuilder().setAppliedIndex(index);
        assignments.addChangedBuilder().setObserved(observed).getDesiredBuilder().setState(desired);
        return assignments.build();
    }

    @Test
    void namesACorruptClusterFile() throws Exception {
        Files.writeString(directory.resolve("cluster"), "epoch=x\n");
        assertThatIOException().isThrownBy(() -> ClusterFile.open(directory, "n1"))
                .withMessageContaining("cluster is damaged");
    }
}
