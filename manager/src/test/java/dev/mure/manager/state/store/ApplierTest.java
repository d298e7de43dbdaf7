package dev.mure.manager.state.store;

import static dev.mure.manager.state.store.MutationSamples.assign;
import static dev.mure.manager.state.store.MutationSamples.at;
import static dev.mure.manager.state.store.MutationSamples.desire;
import static dev.mure.manager.state.store.MutationSamples.node;
import static dev.mure.manager.state.store.MutationSamples.observe;
import static dev.mure.manager.state.store.MutationSamples.removeTask;
import static dev.mure.manager.state.store.MutationSamples.revision;
import static dev.mure.manager.state.store.MutationSamples.service;
import static dev.mure.manager.state.store.MutationSamples.session;
import static dev.mure.manager.state.store.MutationSamples.task;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.features.FeatureLevel;
import dev.mure.trust.CertificateAuthority;
import dev.mure.v1.Batch;
import dev.mure.v1.BeginDataKey;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.ObjectVersion;
import dev.mure.v1.Precondition;
import dev.mure.v1.RequestRecord;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ApplierTest {

    private static final Transaction ONE_RUNNING_TASK = at(1_000,
            node("n1"), session("n1", "s1"), service("web", "web", false), revision("web", 1), task("t1", "web", 1),
            assign("t1", "n1"));

    private ClusterState state = ClusterState.empty();

    @Test
    void aBatchOfAnotherTermChangesNothing() {
        ApplyResult applied = Applier.apply(state,
                Batch.newBuilder().setTerm(4).addTransactions(ONE_RUNNING_TASK).build(), 5);

        assertThat(applied.state().index()).isZero();
        assertThat(applied.delta().isEmpty()).isTrue();
        assertThat(applied.results()).singleElement().isInstanceOf(TransactionResult.Rejected.class);
    }

    @Test
    void aFailedPreconditionRejectsOnlyItsOwnTransaction() {
        Transaction stale = at(1, node("n2"), node("n3")).toBuilder()
                .addPreconditions(Precondition.newBuilder()
                        .setVersion(ObjectVersion.newBuilder().setServiceId("web").setVersion(9)))
                .build();

        ApplyResult applied = Applier.apply(state,
                Batch.newBuilder().setTerm(1).addTransactions(stale).addTransactions(at(2, node("n4"))).build(), 1);

        assertThat(applied.results().getFirst()).isInstanceOf(TransactionResult.Rejected.class);
        assertThat(applied.state().nodes()).extracting(node -> node.getId()).containsExactly("n4");
        assertThat(applied.state().index()).isEqualTo(1);
    }

    @Test
    void aGuardSkipsOnlyItsMutationAndReportsIt() {
        apply(ONE_RUNNING_TASK);

        TransactionResult result = apply(at(1_100,
                observe("t1", "n1", "another session", TaskState.TASK_STATE_RUNNING),
                observe("nobody", "n1", "s1", TaskState.TASK_STATE_RUNNING),
                observe("t1", "n1", "s1", TaskState.TASK_STATE_READY)));

        assertThat(result).isEqualTo(new TransactionResult.Applied(2, List.of(0, 1)));
        assertThat(stateOf("t1")).isEqualTo(TaskState.TASK_STATE_READY);
    }

    @Test
    void aDataKeyIsIntroducedOnceAndOnlyItsIdIsStored() {
        Mutation second = dataKey(2, 32);
        assertThat(apply(at(1_000, second))).as("without a cluster")
                .isEqualTo(new TransactionResult.Applied(1, List.of(0)));
        apply(at(1_100, Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")).build()));

        assertThat(apply(at(1_200, second, second, dataKey(1, 32), dataKey(3, 31))))
                .isEqualTo(new TransactionResult.Applied(3, List.of(1, 2, 3)));
        assertThat(state.cluster().orElseThrow().getEncryption()).isEqualTo(ClusterEncryption.newBuilder()
                .setDataKeyId(2)
                .setDataKeySinceClockMillis(1_200)
                .build());
    }

    private static Mutation dataKey(int id, int length) {
        return Mutation.newBuilder()
                .setBeginDataKey(BeginDataKey.newBuilder().setId(id).setKey(ByteString.copyFrom(new byte[length])))
                .build();
    }

    @Test
    void anObservedStateOnlyMovesForward() {
        apply(ONE_RUNNING_TASK);
        apply(at(1_100, observe("t1", "n1", "s1", TaskState.TASK_STATE_FAILED)));
        apply(at(1_200, observe("t1", "n1", "s1", TaskState.TASK_STATE_RUNNING)));

        assertThat(stateOf("t1")).isEqualTo(TaskState.TASK_STATE_FAILED);
    }

    @Test
    void retainsATasksStartTimeWhenItTerminates() {
        apply(ONE_RUNNING_TASK);
        apply(at(1_100, observe("t1", "n1", "s1", TaskState.TASK_STATE_RUNNING)));
        apply(at(1_900, observe("t1", "n1", "s1", TaskState.TASK_STATE_FAILED)));

        assertThat(storedTask("t1").getStatus().getRunningClockMillis()).isEqualTo(1_100);
        assertThat(storedTask("t1").getStatus().getClockMillis()).isEqualTo(1_900);
    }

    @Test
    void aDesiredStateOnlyMovesForward() {
        apply(ONE_RUNNING_TASK);
        apply(at(1_100, desire("t1", TaskState.TASK_STATE_SHUTDOWN)));
        apply(at(1_200, desire("t1", TaskState.TASK_STATE_RUNNING)));

        assertThat(storedTask("t1").getDesired().getState()).isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
    }

    @Test
    void aTaskNeverChangesItsNode() {
        apply(ONE_RUNNING_TASK);
        apply(at(1_100, node("n2"), assign("t1", "n2")));

        assertThat(storedTask("t1").getNodeId()).isEqualTo("n1");
        assertThat(state.tasksOnNode("n2")).isEmpty();
    }

    @Test
    void aStatusChangesNeitherTheServiceNorTheDesiredVersion() {
        apply(ONE_RUNNING_TASK);
        Service before = state.service("web").orElseThrow();
        apply(at(1_100, observe("t1", "n1", "s1", TaskState.TASK_STATE_RUNNING)));

        assertThat(state.service("web").orElseThrow()).isEqualTo(before);
        assertThat(storedTask("t1").getDesired().getVersion()).isEqualTo(1);
    }

    @Test
    void onlyTheCurrentSessionCanBeLost() {
        apply(ONE_RUNNING_TASK);
        apply(at(1_100, session("n1", "s2")));
        TransactionResult late = apply(at(1_200, loseSession("n1", "s1")));
        apply(at(1_300, loseSession("n1", "s2")));
        TransactionResult repeated = apply(at(1_400, loseSession("n1", "s2")));

        assertThat(late).isEqualTo(new TransactionResult.Applied(3, List.of(0)));
        assertThat(repeated).isEqualTo(new TransactionResult.Applied(5, List.of(0)));
        assertThat(state.node("n1").orElseThrow().getSession().getLostClockMillis()).isEqualTo(1_300);
    }

    @Test
    void theClockNeverGoesBack() {
        apply(at(5_000, node("n1")));
        apply(at(4_000, node("n2")));

        assertThat(state.clockMillis()).isEqualTo(5_000);
    }

    @Test
    void removingAServiceFreesItsNameImmediately() {
        apply(at(1, service("a", "Web", false)));
        assertThat(state.serviceByName("wEB")).isPresent();
        apply(at(2, service("a", "Web", true)));
        assertThat(state.serviceByName("web")).isEmpty();
        apply(at(3, service("b", "web", false)));
        apply(at(4, Mutation.newBuilder().setRemoveService("a").build()));

        assertThat(state.serviceByName("web").orElseThrow().getId()).isEqualTo("b");
    }

    @Test
    void aNewVersionTakesTheNameAndSupersedesTheOldOne() {
        apply(at(1, MutationSamples.secret("s1", "db"), MutationSamples.volume("v1", "db"),
                MutationSamples.volume("v2", "DB")));
        apply(at(2, MutationSamples.secret("s2", "DB")));
        assertThat(state.objectNamed(NamedObject.KindCase.SECRET, "db").map(NamedObject::getId)).contains("s2");
        assertThat(state.object("s1").orElseThrow().getSuperseded()).isTrue();
        assertThat(state.objectNamed(NamedObject.KindCase.VOLUME, "db").map(NamedObject::getId)).contains("v1");
        assertThat(state.objectNamed(NamedObject.KindCase.VOLUME, "DB").map(NamedObject::getId)).contains("v2");
        ApplyResult removed = Applier.applyAhead(state,
                at(3, MutationSamples.removeObject("s2"), MutationSamples.removeObject("s9")));
        assertThat(removed.state().objectNamed(NamedObject.KindCase.SECRET, "db")).isEmpty();
        assertThat(removed.delta().objects()).containsExactly("s2");
    }

    @Test
    void tasksOfASlotAreOrderedByAge() {
        apply(at(1, service("web", "web", false), task("z", "web", 1)));
        apply(at(2, task("a", "web", 1), task("m", "web", 2)));

        assertThat(state.tasksOfSlot("web", 1)).extracting(Task::getId).containsExactly("z", "a");
        assertThat(state.tasksOfService("web")).extracting(Task::getId).containsExactly("z", "a", "m");
    }

    @Test
    void theDeltaListsTheChangedObjects() {
        apply(ONE_RUNNING_TASK);
        StateDelta delta = Applier.applyAhead(state, at(2_000, removeTask("t1"))).delta();

        assertThat(delta.removedTasks()).containsExactly(Map.entry("t1", "n1"));
        assertThat(delta.services()).containsExactly("web");
        assertThat(delta.tasks()).isEmpty();
        assertThat(delta.nodes()).isEmpty();
    }

    @Test
    void expiringARequestRecordAdvancesTheHorizon() {
        apply(withRequest("r1", 1_000));
        apply(withRequest("r2", 2_000));
        assertThat(state.request("r1").orElseThrow().getIndex()).isEqualTo(1);
        assertThat(state.requestHorizon()).isZero();

        apply(withRequest("r3", 1_001 + Applier.REQUEST_RETENTION_MILLIS));

        assertThat(state.request("r1")).isEmpty();
        assertThat(state.request("r2")).isPresent();
        assertThat(state.requestHorizon()).isEqualTo(1);
    }

    @Test
    void limitsTheNumberOfRequestRecords() {
        for (int i = 0; i <= Applier.MAX_REQUESTS; i++) {
            apply(withRequest("r" + i, 1));
        }

        assertThat(state.request("r0")).isEmpty();
        assertThat(state.request("r1")).isPresent();
    }

    @Test
    void rejectsAnUnsupportedEntryBeforeApplyingAnything() {
        Batch newer = Batch.newBuilder().setFeatureLevel(FeatureLevel.CURRENT + 1).build();
        Batch unknown = Batch.newBuilder()
                .addTransactions(at(1, node("n1"), Mutation.getDefaultInstance()))
                .build();

        assertThatThrownBy(() -> Applier.apply(state, newer, 0)).isInstanceOf(UnsupportedEntryException.class);
        assertThatThrownBy(() -> Applier.apply(state, unknown, 0)).isInstanceOf(UnsupportedEntryException.class);
    }

    private TransactionResult apply(Transaction transaction) {
        ApplyResult applied = Applier.applyAhead(state, transaction);
        state = applied.state();
        return applied.results().getFirst();
    }

    private Task storedTask(String id) {
        return state.task(id).orElseThrow();
    }

    private TaskState stateOf(String taskId) {
        return storedTask(taskId).getStatus().getState();
    }

    private static Mutation loseSession(String nodeId, String sessionId) {
        return Mutation.newBuilder()
                .setLoseSession(LoseSession.newBuilder().setNodeId(nodeId).setSessionId(sessionId))
                .build();
    }

    private static Transaction withRequest(String id, long clockMillis) {
        return at(clockMillis, node("n1")).toBuilder().setRequest(RequestRecord.newBuilder().setId(id)).build();
    }

    @Test
    void retainsRemovedNodesWhileTheirCertificatesMayBeValid() {
        apply(at(1, Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")).build()));
        assertThat(Mutations.REMOVED_NODE_RETENTION_MILLIS)
                .isGreaterThan(CertificateAuthority.NODE_LIFETIME.toMillis());
        long expired = 2 + Mutations.REMOVED_NODE_RETENTION_MILLIS;
        for (int i = 0; i <= Mutations.MIN_REMOVED_NODES; i++) {
            removeNode("n" + i, 2);
        }
        removeNode("m0", expired);
        assertThat(state.nodes()).isEmpty();
        assertThat(state.isNodeRemoved("n0")).isTrue();

        removeNode("m1", expired + 1);
        assertThat(state.isNodeRemoved("n0")).isFalse();
        assertThat(state.isNodeRemoved("n3")).isTrue();
        assertThat(state.isNodeRemoved("m1")).isTrue();
        assertThat(state.cluster().orElseThrow().getRemovedNodesList()).hasSize(Mutations.MIN_REMOVED_NODES);
    }

    private void removeNode(String id, long clockMillis) {
        apply(at(clockMillis, node(id), Mutation.newBuilder().setRemoveNode(id).build()));
    }
}
