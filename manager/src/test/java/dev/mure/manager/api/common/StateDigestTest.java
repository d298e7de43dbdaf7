package dev.mure.manager.api.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.DesiredState;
import dev.mure.v1.DiscardUnknownTask;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.Event;
import dev.mure.v1.ExplainPending;
import dev.mure.v1.Leaving;
import dev.mure.v1.Mutation;
import dev.mure.v1.NoOpRecord;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PutNode;
import dev.mure.v1.RequestRecord;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Transaction;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class StateDigestTest {

    @Test
    void anyDifferenceInStateChangesTheDigest() {
        ClusterState state = withNode("n1", 1000);
        ClusterState restored = ClusterState.restore(state.snapshotHeader().build(), state.records().iterator());
        assertThat(StateDigest.of(restored).size()).isEqualTo(32);
        assertThat(StateDigest.of(restored)).isEqualTo(StateDigest.of(state));
        assertThat(StateDigest.of(withNode("n2", 1000))).isNotEqualTo(StateDigest.of(state));
        assertThat(StateDigest.of(withNode("n1", 1001))).as("its clock").isNotEqualTo(StateDigest.of(state));
    }

    static Stream<Named<Consumer<SnapshotRecord.Builder>>> differencesBetweenReleases() {
        UnknownFieldSet unknown = UnknownFieldSet.newBuilder()
                .addField(999, UnknownFieldSet.Field.newBuilder().addVarint(1).build()).build();
        return Stream.of(
                named("no events", SnapshotRecord.Builder::clearEvents),
                named("an estimated event horizon", record -> record.getEventHorizonBuilder().setIndex(1)),
                named("no no-op records", SnapshotRecord.Builder::clearNoOps),
                named("no time of the desired state", inTasks(task -> task.getDesiredBuilder().clearClockMillis())),
                named("no time of the state before leaving", inTasks(task -> {
                    if (task.hasLeaving()) {
                        task.getLeavingBuilder().getOrderBuilder().clearClockMillis();
                    }
                })),
                named("the earlier message of a discarded task", inTask("unknown",
                        task -> task.getStatusBuilder().setMessage("held by an agent, known to nobody"))),
                named("no code of the scheduler's reason",
                        inTask("t", task -> task.getStatusBuilder().clearErrorReason())),
                named("no code of an agent's error",
                        inTask("failed", task -> task.getStatusBuilder().clearErrorReason())),
                named("only the message of a held node", inNode("held", Node.Builder::clearHeld)),
                named("only the message of a node that is down", inNode("down", Node.Builder::clearDownSince)),
                named("the time of an earlier outage", inNode("down", node -> node.setDownSince(Timestamps.EPOCH))),
                named("the outage of a node that is back", inNode("held", node -> node.setDownSince(Timestamps.EPOCH))),
                named("a newer release's field", inTasks(task -> task.getStatusBuilder().setUnknownFields(unknown))));
    }

    @ParameterizedTest
    @MethodSource("differencesBetweenReleases")
    void ignoresWhatReleasesApplyDifferently(Consumer<SnapshotRecord.Builder> otherRelease) {
        ClusterState state = withEverything();
        ClusterState other = edited(state, otherRelease);
        assertThat(other.records().toList()).isNotEqualTo(state.records().toList());
        assertThat(StateDigest.of(other)).isEqualTo(StateDigest.of(state));
    }

    static Stream<Named<Consumer<SnapshotRecord.Builder>>> realDifferences() {
        return Stream.of(
                named("a desired state",
                        inTasks(task -> task.getDesiredBuilder().setState(TaskState.TASK_STATE_REMOVE))),
                named("a task's message", inTasks(task -> task.getStatusBuilder().setMessage("other"))),
                named("a task that is not leaving", inTasks(Task.Builder::clearLeaving)),
                named("the scheduler's code", inTask("t",
                        task -> task.getStatusBuilder().getErrorReasonBuilder().setCode(Code.WAITING_FOR_DATA))),
                named("an agent's code", inTask("failed",
                        task -> task.getStatusBuilder().getErrorReasonBuilder().setCode(Code.DISK_FULL))),
                named("a discarded task's message",
                        inTask("unknown", task -> task.getStatusBuilder().setMessage("other"))),
                named("a held node", inNode("broken", node -> node.setHeld(true))),
                named("the start of an outage", inNode("left", node -> node.setDownSince(Timestamps.EPOCH))),
                named("a retained request", record -> {
                    if (record.hasRequest()) {
                        record.getRequestBuilder().setId("other");
                    }
                }),
                named("the cluster", record -> {
                    if (record.hasCluster()) {
                        record.getClusterBuilder().setEpoch(7);
                    }
                }));
    }

    @ParameterizedTest
    @MethodSource("realDifferences")
    void coversTheRestOfThoseRecords(Consumer<SnapshotRecord.Builder> damage) {
        ClusterState state = withEverything();
        assertThat(StateDigest.of(edited(state, damage))).isNotEqualTo(StateDigest.of(state));
    }

    @Test
    void ignoresTheExpiredRequestsThatAReleaseWithoutNoOpsRetains() {
        ClusterState state = withEverything();
        Transaction.Builder later =
                Transaction.newBuilder().setClockMillis(state.clockMillis() + Applier.REQUEST_RETENTION_MILLIS + 1);
        ClusterState older = Applier.applyAhead(state, later.build()).state();
        ClusterState newer =
                Applier.applyAhead(state, later.setNoOp(NoOpRecord.newBuilder().setId("later")).build()).state();
        assertThat(List.of(older.requestCount(), newer.requestCount())).containsExactly(1, 0);
        assertThat(StateDigest.of(older)).isEqualTo(StateDigest.of(newer));
    }

    private static Consumer<SnapshotRecord.Builder> inTasks(Consumer<Task.Builder> edit) {
        return record -> {
            if (record.hasTask()) {
                edit.accept(record.getTaskBuilder());
            }
        };
    }

    private static Consumer<SnapshotRecord.Builder> inTask(String id, Consumer<Task.Builder> edit) {
        return inTasks(task -> {
            if (task.getId().equals(id)) {
                edit.accept(task);
            }
        });
    }

    private static Consumer<SnapshotRecord.Builder> inNode(String id, Consumer<Node.Builder> edit) {
        return record -> {
            if (record.getNode().getId().equals(id)) {
                edit.accept(record.getNodeBuilder());
            }
        };
    }

    private static ClusterState edited(ClusterState state, Consumer<SnapshotRecord.Builder> edit) {
        return ClusterState.restore(state.snapshotHeader().build(), state.records().map(record -> {
            SnapshotRecord.Builder builder = record.toBuilder();
            edit.accept(builder);
            return builder.build();
        }).iterator());
    }

    private static ClusterState withEverything() {
        DesiredState desired =
                DesiredState.newBuilder().setState(TaskState.TASK_STATE_SHUTDOWN).setClockMillis(900).build();
        Transaction transaction = Transaction.newBuilder()
                .setClockMillis(1000)
                .addMutations(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")))
                .addMutations(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId("t").setServiceId("s")
                        .setDesired(desired).setLeaving(Leaving.newBuilder().setOrder(desired))))
                .addMutations(Mutation.newBuilder().setExplainPending(ExplainPending.newBuilder().setTaskId("t")
                        .setError("no suitable node").setCode(Code.NO_SUITABLE_NODE)))
                .addMutations(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId("failed").setServiceId("s")
                        .setNodeId("down").setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_FAILED)
                                .setError("task: non-zero exit (1)")
                                .setErrorReason(ErrorReason.newBuilder().setCode(Code.NON_ZERO_EXIT)))))
                .addAllMutations(node(HeldNodes.hold("held").getSetNodeState().toBuilder()))
                .addAllMutations(node(nodeState("broken", NodeState.NODE_STATE_READY, "its engine does not respond")))
                .addAllMutations(node(nodeState("left", NodeState.NODE_STATE_DOWN, "left the swarm")))
                .addAllMutations(node(
                        nodeState("down", NodeState.NODE_STATE_DOWN, "agent not heard from since 1970-01-01T00:01:00Z")
                                .setDownSince(Timestamps.fromSeconds(60))))
                .addMutations(Mutation.newBuilder()
                        .setDiscardUnknownTask(DiscardUnknownTask.newBuilder().setTaskId("unknown").setNodeId("n1")))
                .setRequest(RequestRecord.newBuilder().setId("request"))
                .setNoOp(NoOpRecord.newBuilder().setId("no-op"))
                .addEvents(Event.newBuilder().setId("c"))
                .build();
        return Applier.applyAhead(ClusterState.empty(), transaction).state();
    }

    private static SetNodeState.Builder nodeState(String id, NodeState state, String message) {
        return SetNodeState.newBuilder().setNodeId(id).setState(state).setMessage(message);
    }

    private static List<Mutation> node(SetNodeState.Builder state) {
        return List.of(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId(state.getNodeId())).build(),
                Mutation.newBuilder().setSetNodeState(state).build());
    }

    private static ClusterState withNode(String id, long clockMillis) {
        Transaction transaction = Transaction.newBuilder()
                .setClockMillis(clockMillis)
                .addMutations(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId(id).setName(id)))
                .build();
        return Applier.applyAhead(ClusterState.empty(), transaction).state();
    }
}
