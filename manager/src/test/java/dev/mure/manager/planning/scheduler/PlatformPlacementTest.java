package dev.mure.manager.planning.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImagePlatform;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.OpenSession;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Places tasks in a cluster whose node n1 is amd64 and whose node n2 is arm64. */
class PlatformPlacementTest {

    private final Scenario web = setArchitecture(setArchitecture(Scenario.nodes(2), "n1", "x86_64"), "n2", "aarch64");

    @ParameterizedTest
    @CsvSource({"linux/amd64, n1", "linux/arm64, n2", "linux/amd64 linux/arm64, n1 n2", "linux/386, n1",
        "linux/arm, n2", "linux/x86_64, n1", "linux/, n1 n2", "/arm64, n2", "linux/arm64 unknown/unknown, n2",
        "linux/s390x, ''", "windows/amd64, ''"})
    void schedulesOnlyOnNodesThatSupportOneOfThePlatforms(String platforms, String nodes) {
        setImagePlatforms(web.create("v1", 0), platforms).scale(4).settle();
        assertThat(String.join(" ", nodesInUse(web))).isEqualTo(nodes);

        Scenario constrained =
                setArchitecture(setArchitecture(Scenario.nodes(2), "n1", "x86_64"), "n2", "aarch64").create("v1", 0);
        setPlacementPlatforms(constrained, platforms).scale(4).settle();
        assertThat(String.join(" ", nodesInUse(constrained))).isEqualTo(nodes);
    }

    @Test
    void aPendingTaskStartsOnceANodeEmulatesItsArchitecture() {
        setImagePlatforms(web.create("v1", 0), "linux/s390x").scale(1).settle();
        assertThat(web.newest(1).getStatus().getError())
                .startsWith("no suitable node (unsupported platform on 2 nodes)")
                .contains("the image is for linux/s390x, the node is linux/amd64");
        setArchitecture(web, "n1", "x86_64", "s390x").settle();
        assertThat(nodesInUse(web)).containsExactly("n1");
    }

    @Test
    void aPendingTaskStartsOnceTheImageSupportsANodesPlatform() {
        setImagePlatforms(web.create("v1", 0), "linux/s390x").scale(1).settle();
        setImagePlatforms(web, "linux/s390x linux/arm64").settle();
        assertThat(nodesInUse(web)).containsExactly("n2");
    }

    @Test
    void aGlobalServiceHasSlotsOnlyOnNodesThatCanRunIt() {
        setImagePlatforms(web.createGlobal("v1"), "linux/arm64").settle().settle();
        assertThat(nodesInUse(web)).containsExactly("n2");
    }

    @Test
    void changingOnlyThePlatformsMovesOnlyTheTasksThatMustMove() {
        web.create("v1", 2).settleFor(6_000);
        Task onArm = web.newest(1).getNodeId().equals("n2") ? web.newest(1) : web.newest(2);
        setPlacementPlatforms(web, "linux/arm64").settleFor(30_000);
        assertThat(nodesInUse(web)).containsExactly("n2");
        assertThat(web.newest(onArm.getSlot()).getId()).isEqualTo(onArm.getId());
    }

    @Test
    void anOldTaskKeepsRunningWhileNoNodeCanRunItsReplacement() {
        web.create("v1", 1).settleFor(6_000);
        web.update(spec -> {
            spec.getContainerBuilder().setImage("v2");
            spec.getPlacementBuilder().addAllPlatforms(platforms("linux/s390x"));
            return spec;
        }).settleFor(30_000);
        assertThat(web.countRunning("v1")).isOne();
    }

    @Test
    void aRevisionRecordsTheImageVolumesReportedByATask() {
        web.create("v1", 1).failWith(1, ContainerStatus.newBuilder().addImageVolumes("/data").build());
        assertThat(web.state().currentRevision(web.service()).orElseThrow().getImageDetails())
                .isEqualTo(ImageDetails.newBuilder().addVolumes("/data").build());
    }

    private static List<String> nodesInUse(Scenario scenario) {
        return scenario.state().tasksOfService(scenario.service().getId()).stream()
                .filter(task -> task.getStatus().getState() == TaskState.TASK_STATE_RUNNING)
                .map(Task::getNodeId).distinct().sorted().toList();
    }

    private static Scenario setArchitecture(Scenario scenario, String id, String architecture, String... emulated) {
        Node node = scenario.state().node(id).orElseThrow();
        return scenario.commit(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder()
                .setNodeId(id)
                .setSessionId(node.getSession().getId() + "'")
                .setManagerId("m1")
                .setDescription(node.getDescription().toBuilder().setOs("linux").setArchitecture(architecture)
                        .setRuntime("docker").addAllEmulatedArchitectures(List.of(emulated)))));
    }

    private static Scenario setImagePlatforms(Scenario scenario, String platforms) {
        Revision revision = scenario.state().currentRevision(scenario.service()).orElseThrow();
        return scenario.commit(Mutation.newBuilder().setPutRevision(revision.toBuilder()
                .setImageDetails(ImageDetails.newBuilder().addAllPlatforms(platforms(platforms)))));
    }

    private static Scenario setPlacementPlatforms(Scenario scenario, String platforms) {
        return scenario.update(spec -> {
            spec.getPlacementBuilder().addAllPlatforms(platforms(platforms));
            return spec;
        });
    }

    private static List<ImagePlatform> platforms(String names) {
        return Arrays.stream(names.split(" ", -1))
                .map(name -> name.split("/", -1))
                .map(parts -> ImagePlatform.newBuilder().setOs(parts[0]).setArchitecture(parts[1]).build())
                .toList();
    }
}
