package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.FakeState;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.Cluster;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DesiredState;
import dev.mure.v1.FileContent;
import dev.mure.v1.FileVersion;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.Revision;
import dev.mure.v1.SetDesiredState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which secrets and configs are sent to a node, and when. */
class NodeFilesTest {

    private final FakeState state = new FakeState();
    private final NodeAssignments assignments = new NodeAssignments("n1");

    @BeforeEach
    void setUp() {
        state.apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")).build());
        for (String node : List.of("n1", "n2")) {
            state.apply(
                    Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId(node).setName(node)).build(),
                    Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(node).setSessionId("s")
                            .setManagerId("m")
                            .setDescription(NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.CURRENT)))
                            .build());
        }
        createSecret("db-1", 3);
        createRevision(1, "db-1");
    }

    private void createSecret(String id, int size) {
        state.apply(Mutation.newBuilder().setPutObject(NamedObject.newBuilder().setId(id).setName(id)
                .setSecret(FileVersion.newBuilder().setData(ByteString.copyFrom(new byte[size])))).build());
    }

    private void createRevision(long number, String... secrets) {
        ContainerSpec.Builder container = ContainerSpec.newBuilder();
        for (String secret : secrets) {
            container.addSecretsBuilder().setSecretId(secret);
        }
        state.apply(Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("web").setNumber(number)
                .setTask(TaskSpec.newBuilder().setContainer(container))).build());
    }

    private void createTask(String id, long revision, String node) {
        state.apply(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId(id).setServiceId("web")
                .setRevision(revision).setNodeId(node)
                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING))).build());
    }

    private static List<String> fileIds(List<Assignments> messages) {
        return messages.stream().flatMap(message -> message.getFilesList().stream())
                .map(file -> file.getData().isEmpty() ? "-" + file.getId() : file.getId()).toList();
    }

    private static List<String> taskIds(Assignments message) {
        return message.getChangedList().stream().map(Assignment::getTaskId).toList();
    }

    @Test
    void sendsContentOncePerSessionBeforeTheTasks() {
        createTask("t1", 1, "n1");
        createTask("t2", 1, "n1");
        List<Assignments> initial = assignments.complete(state.current(), List.of());
        assertThat(fileIds(initial)).containsExactly("db-1");
        assertThat(initial).extracting(Assignments::getComplete).containsExactly(true, false);
        assertThat(initial).extracting(Assignments::getMore).containsExactly(true, false);
        assertThat(taskIds(initial.getLast())).containsExactly("t1", "t2");

        createTask("t3", 1, "n1");
        assertThat(fileIds(assignments.changes(state.current()))).isEmpty();
        assertThat(fileIds(assignments.complete(state.current(), List.of()))).containsExactly("db-1");
    }

    @Test
    void sendsOnlyTheFilesThatTheNodesTasksNeed() {
        createTask("t1", 1, "n2");
        assertThat(fileIds(assignments.complete(state.current(), List.of()))).isEmpty();
        createSecret("db-2", 3);
        createRevision(2, "db-2");
        createTask("t2", 2, "n1");
        assertThat(fileIds(assignments.changes(state.current()))).containsExactly("db-2");
        state.apply(Mutation.newBuilder().setSetDesiredState(
                SetDesiredState.newBuilder().setTaskId("t2").setState(TaskState.TASK_STATE_SHUTDOWN)).build());
        assertThat(fileIds(assignments.changes(state.current()))).containsExactly("-db-2");
        assertThat(assignments.changes(state.current())).isEmpty();
    }

    @Test
    void anIncrementalDiffMatchesAFullDiff() {
        createSecret("db-2", 3);
        createRevision(2, "db-2");
        createRevision(3);
        NodeAssignments fullScan = new NodeAssignments("n1");
        fullScan.complete(state.current(), List.of());
        assignments.complete(state.current(), List.of());
        Random random = new Random(1);
        List<Assignments> sent = new ArrayList<>();

        for (int round = 0; round < 300; round++) {
            Set<String> changed = new HashSet<>();
            for (int count = random.nextInt(4); count > 0; count--) {
                String id = "t" + random.nextInt(6);
                changeRandomly(id, random);
                changed.add(id);
            }
            List<Assignments> messages = assignments.changes(state.current(), changed);
            assertThat(messages).as("round %d", round).isEqualTo(fullScan.changes(state.current()));
            sent.addAll(messages);
        }

        assertThat(fileIds(sent)).contains("db-1", "-db-1", "db-2", "-db-2");
        assertThat(sent).anyMatch(message -> message.getDeletedTaskIdsCount() > 0);
    }

    private void changeRandomly(String id, Random random) {
        if (state.current().task(id).isEmpty()) {
            createTask(id, 1 + random.nextInt(3), id.equals("t0") ? "n2" : "n1");
        } else if (random.nextBoolean()) {
            state.apply(Mutation.newBuilder().setRemoveTask(id).build());
        } else {
            state.apply(Mutation.newBuilder().setSetDesiredState(
                    SetDesiredState.newBuilder().setTaskId(id).setState(TaskState.TASK_STATE_SHUTDOWN)).build());
        }
    }

    @Test
    void splitsLargeContentIntoSeveralMessages() {
        String[] secretIds = new String[8];
        for (int i = 0; i < secretIds.length; i++) {
            secretIds[i] = "f" + i;
            createSecret(secretIds[i], 500 << 10);
        }
        createRevision(2, secretIds);
        createTask("t1", 2, "n1");
        List<Assignments> initial = assignments.complete(state.current(), List.of());
        assertThat(fileIds(initial)).containsExactly(secretIds);
        assertThat(initial).hasSizeGreaterThan(2).allMatch(message -> message.getSerializedSize() < 4 << 20);
        assertThat(initial.stream().flatMap(message -> message.getFilesList().stream()).map(FileContent::getData))
                .allMatch(data -> data.size() == 500 << 10);
    }
}
