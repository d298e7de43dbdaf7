package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.DirectoryVolumeHost;
import dev.mure.agent.runtime.VolumeMarker;
import dev.mure.agent.runtime.VolumePresence;
import dev.mure.features.ProtoTime;
import dev.mure.v1.Assignment;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.ExpectedVolume;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mount;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeGeneration;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the check of a volume's marker before a task starts. */
class TaskVolumeTest extends SupervisionTestBase {

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            none        | 0 | 0 | ''
            CURRENT     | 1 | 0 | ''
            CURRENT     | 3 | 2 | ''
            none        | 0 | 1 | volume db has lost its data on this node
            CURRENT     | 1 | 2 | volume db has older data on this node than the cluster expects: generation 1, not 2
            OUTDATED    | 1 | 0 | volume db is outdated on this node
            PLACEHOLDER | 0 | 0 | volume db has no data on this node yet
            ADOPTING    | 2 | 2 | volume db has no data on this node yet
            corrupt     | 0 | 0 | volume db cannot be checked on this node
            """)
    void theMarkerAtTheTimeOfTheStartDecides(String state, long generation, long expected, String error)
            throws Exception {
        DirectoryVolumeHost host = new DirectoryVolumeHost(directory);
        host.create("db", Map.of());
        runtime.setVolumeHost(host);
        registry.adopt("cluster");
        registry.apply(changed(onVolume(TaskState.TASK_STATE_READY, expected)));
        awaitState("a", TaskState.TASK_STATE_READY);
        if (state.equals("corrupt")) {
            Files.writeString(host.data("db").resolveSibling("mure-marker"), "state=");
        } else if (!state.equals("none")) {
            VolumeMarker.of(VolumeMarker.State.valueOf(state), generation).write(host.data("db"));
        }

        registry.apply(changed(onVolume(TaskState.TASK_STATE_RUNNING, expected)));

        if (error.isEmpty()) {
            awaitState("a", TaskState.TASK_STATE_RUNNING);
        } else {
            awaitState("a", TaskState.TASK_STATE_FAILED);
            assertThat(lastStatus("a").getError()).startsWith(error);
            assertThat(lastStatus("a").getErrorReason().getSubject()).isEqualTo("db");
            assertThat(lastStatus("a").getErrorReason().getCode()).isEqualTo(switch (state) {
                case "OUTDATED" -> Code.VOLUME_OUTDATED;
                case "corrupt" -> Code.VOLUME_MARKER_UNREADABLE;
                default -> Code.VOLUME_DATA_MISSING;
            });
            assertThat(lastStatus("a").getFailure()).isEqualTo(FailureKind.FAILURE_KIND_INFRASTRUCTURE);
            assertThat(runtime.calls()).doesNotContain("start a");
        }
    }

    /** @param recordedIn the seconds from now at which the volume's record last changed */
    @ParameterizedTest
    @CsvSource(textBlock = """
            missing, 0, 60,  false
            empty,   0, -60, false
            empty,   1, 60,  false
            empty,   0, 60,  true
            used,    0, -60, true
            filled,  0, -60, true
            filled,  3, -60, true
            """)
    void anExpectedVolumeMustBeTheUsedOneOrHaveContent(String volume, long generation, long recordedIn, boolean starts)
            throws Exception {
        DirectoryVolumeHost host = new DirectoryVolumeHost(directory);
        runtime.setVolumeHost(host);
        registry.adopt("cluster");
        if (!volume.equals("missing")) {
            host.create("db", Map.of());
        }
        if (volume.equals("filled")) {
            Files.writeString(host.data("db").resolve("table"), "row");
        } else if (volume.equals("used")) {
            VolumePresence.recordUse(runtime, onVolume(TaskState.TASK_STATE_RUNNING, 0));
        }

        registry.apply(changed(onVolume(TaskState.TASK_STATE_RUNNING, generation).toBuilder()
                .addExpectedVolumes(ExpectedVolume.newBuilder().setName("db")
                        .setRecordedAt(ProtoTime.toTimestamp(Instant.now().plusSeconds(recordedIn))))
                .build()));

        if (starts) {
            awaitState("a", TaskState.TASK_STATE_RUNNING);
            assertThat(host.data("db").resolveSibling("mure-used")).exists();
        } else {
            awaitState("a", TaskState.TASK_STATE_REJECTED);
            assertThat(lastStatus("a").getErrorReason().getCode()).isEqualTo(Code.VOLUME_DATA_MISSING);
            assertThat(runtime.calls()).doesNotContain("prepare a");
        }
    }

    private static Assignment onVolume(TaskState desired, long generation) {
        Assignment.Builder assignment = assignment("a", desired).toBuilder()
                .addVolumeGenerations(VolumeGeneration.newBuilder().setVolume("db").setGeneration(generation));
        assignment.getSpecBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("db");
        return assignment.build();
    }
}
