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
    void make() {
        state.apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")).build());
        for (String node : List.of("n1", "n2")) {
            state.apply(
                    Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId(node).setName(node)).build(),
                    Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(node).setSessionId("s")
                            .setManagerId("m")
                            .setDescription(NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.CURRENT)))
                            .build());
        }
        secret("db-1", 3);
        revision(1, "db-1");
    }

    private void secret(String id, int size) {
        state.apply(Mutation.newBuilder().setPutObject(NamedObject.newBuilder().setId(id).setName(id)
                .setSecret(FileVersion.newBuilder().setData(ByteString.copyFrom(new byte[size])))).build());
    }

    private void revision(long number, String... secrets) {
        ContainerSpec.Builder container = ContainerSpec.newBuilder();
        for (String secret : secrets) {
            container.addSecretsBuilder().setSecretId(secret);
        }
        state.apply(Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("web").setNumber(number)
                .setTask(TaskSpec.newBuilder().setContainer(container))).build());
    }

    private void task(String id, long revision, String node) {
        state.apply(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId(id).setServiceId("web")
                .setRevision(revision).setNodeId(node)
                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING))).build());
    }

    private static List<String> files(List<Assignments> messages) {
        return messages.stream().flatMap(message -> message.getFilesList().stream())
                .map(file -> file.getData().isEmpty() ? "-" + file.getId() : file.getId()).toList();
    }

    private static List<String> tasks(Assignments message) {
        return message.getChangedList().stream().map(Assignment::getTaskId).toList();
    }

    @Test
    void contentComesOnceASessionAndBeforeTheTasks() {
        task("t1", 1, "n1");
        task("t2", 1, "n1");
        List<Assignments> begin = assignments.complete(state.current(), List.of());
        assertThat(files(begin)).containsExactly("db-1");
        assertThat(begin).extracting(Assignments::getComplete).containsExactly(true, false);
        assertThat(begin).extracting(Assignments::getMore).containsExactly(true, false);
        assertThat(tasks(begin.getLast())).containsExactly("t1", "t2");

        task("t3", 1, "n1");
        assertThat(files(assignments.changes(state.current()))).isEmpty();
        assertThat(files(assignments.complete(state.current(), List.of()))).containsExactly("db-1");
    }

    @Test
    void aNodeGetsOnlyWhatItsTasksNeed() {
        task("t1", 1, "n2");
        assertThat(files(assignments.complete(state.current(), List.of()))).isEmpty();
        secret("db-2", 3);
        revision(2, "db-2");
        task("t2", 2, "n1");
        assertThat(files(assignments.changes(state.current()))).containsExactly("db-2");
        state.apply(Mutation.newBuilder().setSetDesiredState(
                SetDesiredState.newBuilder().setTaskId("t2").setState(TaskState.TASK_STATE_SHUTDOWN)).build());
        assertThat(files(assignments.changes(state.current()))).containsExactly("-db-2");
        assertThat(assignments.changes(state.current())).isEmpty();
    }

    @Test
    void toLookAtTheChangedTasksAloneTellsAsMuchAsToLookAtAll() {
        secret("db-2", 3);
        revision(2, "db-2");
        revision(3);
        NodeAssignments thorough = new NodeAssignments("n1");
        thorough.complete(state.current(), List.of());
        assignments.complete(state.current(), List.of());
        Random random = new Random(1);
        List<Assignments> told = new ArrayList<>();

        for (int look = 0; look < 300; look++) {
            Set<String> changed = new HashSet<>();
            for (int count = random.nextInt(4); count > 0; count--) {
                String id = "t" + random.nextInt(6);
                changeSomehow(id, random);
                changed.add(id);
            }
            List<Assignments> messages = assignments.changes(state.current(), changed);
            assertThat(messages).as("look %d", look).isEqualTo(thorough.changes(state.current()));
            told.addAll(messages);
        }

        assertThat(files(told)).contains("db-1", "-db-1", "db-2", "-db-2");
        assertThat(told).anyMatch(message -> message.getForgottenTaskIdsCount() > 0);
    }

    private void changeSomehow(String id, Random random) {
        if (state.current().task(id).isEmpty()) {
            task(id, 1 + random.nextInt(3), id.equals("t0") ? "n2" : "n1");
        } else if (random.nextBoolean()) {
            state.apply(Mutation.newBuilder().setRemoveTask(id).build());
        } else {
            state.apply(Mutation.newBuilder().setSetDesiredState(
                    SetDesiredState.newBuilder().setTaskId(id).setState(TaskState.TASK_STATE_SHUTDOWN)).build());
        }
    }

    @Test
    void muchContentComesInParts() {
        String[] many = new String[8];
        for (int i = 0; i < many.length; i++) {
            many[i] = "f" + i;
            secret(many[i], 500 << 10);
        }
        revision(2, many);
        task("t1", 2, "n1");
        List<Assignments> begin = assignments.complete(state.current(), List.of());
        assertThat(files(begin)).containsExactly(many);
        assertThat(begin).hasSizeGreaterThan(2).allMatch(message -> message.getSerializedSize() < 4 << 20);
        assertThat(begin.stream().flatMap(message -> message.getFilesList().stream()).map(FileContent::getData))
                .allMatch(data -> data.size() == 500 << 10);
    }
}
