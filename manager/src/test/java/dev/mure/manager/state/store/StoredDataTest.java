package dev.mure.manager.state.store;

import static dev.mure.manager.state.store.MutationSamples.at;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.v1.Mutation;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.Task;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** {@code FailureClassifierTest} has the texts of all errors of agents. */
class StoredDataTest {

    private static final SnapshotHeader HEADER = ClusterState.empty().snapshotHeader().build();
    private static final String HELD = "message: 'held: its agent has changes that the cluster has lost'";
    private static final String DOWN = "state: NODE_STATE_DOWN message: 'agent not heard from since ";
    private static final String OOM = "error: 'task: non-zero exit (137): out of memory'";
    private static final String OOM_CODE = "error_reason { code: OUT_OF_MEMORY }";
    private static final String OLD_FAILURE = "state: TASK_STATE_FAILED container { exit_code: 137 } " + OOM;

    /** A snapshot record in protobuf's text format, with a part that the conversion replaces. */
    record Case(String name, String format, String stored, String converted) {

        static Case unchanged(String name, String record) {
            return new Case(name, record, "", "");
        }

        SnapshotRecord with(String part) throws TextFormat.ParseException {
            return TextFormat.parse(format.replace("%s", part), SnapshotRecord.class);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    static List<Case> nodes() {
        return List.of(
                new Case("held", "node { state: NODE_STATE_READY " + HELD + " %s }", "", "held: true"),
                Case.unchanged("held with another message",
                        "node { state: NODE_STATE_READY message: 'reworded' held: true }"),
                new Case("down", "node { " + DOWN + "1970-01-01T00:01:00Z, longer than the grace period of 5s' %s }",
                        "", "down_since { seconds: 60 }"),
                new Case("down for the second time", "node { " + DOWN + "1970-01-01T00:01:00Z' %s }",
                        "down_since { seconds: 7 }", "down_since { seconds: 60 }"),
                Case.unchanged("down with another message",
                        "node { state: NODE_STATE_DOWN message: 'gone' down_since { seconds: 7 } }"),
                Case.unchanged("down since an impossible time", "node { " + DOWN + "0000-00-00T00:00:00Z' }"),
                new Case("returned", "node { state: NODE_STATE_READY %s }", "held: true down_since { seconds: 7 }",
                        ""));
    }

    static List<Case> tasks() {
        String pending = "task { status { state: TASK_STATE_PENDING %s error: ";
        String leaving = "task { leaving { clock_millis: 5 } desired { state: TASK_STATE_SHUTDOWN %s } ";
        return List.of(
                new Case("failed", "task { status { state: TASK_STATE_FAILED " + OOM + " %s } }", "", OOM_CODE),
                Case.unchanged("failed with a code",
                        "task { status { state: TASK_STATE_FAILED " + OOM + " error_reason { code: DISK_FULL } } }"),
                Case.unchanged("rejected by the engine",
                        "task { status { state: TASK_STATE_REJECTED error: 'No such image' } }"),
                new Case("exited", "task { status { container { exit_code: 1 %s } } }", "", "started: true"),
                Case.unchanged("only created", "task { status { container { id: 'c' } } }"),
                new Case("without a node", pending + "'no suitable node (1 node is down)' } }", "",
                        "error_reason { code: NO_SUITABLE_NODE }"),
                new Case("without its data", pending + "'its data (db) is on n2: no suitable node' } }", "",
                        "error_reason { code: WAITING_FOR_DATA }"),
                new Case("behind a stop",
                        pending + "'n2 has the data of /db, and an old task is still stopping there' } }", "",
                        "error_reason { code: WAITING_FOR_DATA }"),
                new Case("behind its old task",
                        pending + "'n2 has the data of /db, but no capacity for a second task' } }", "",
                        "error_reason { code: OLD_TASK_USES_CAPACITY }"),
                Case.unchanged("not scheduled yet", pending + "'' } }"),
                new Case("stopping", leaving + "status { state: TASK_STATE_RUNNING } }", "", "clock_millis: 5"),
                Case.unchanged("stopped", leaving + "status { state: TASK_STATE_SHUTDOWN } }"),
                new Case("discarded", "task { status { message: '%s' } }", "held by an agent, known to nobody",
                        Mutations.UNKNOWN_TASK_MESSAGE));
    }

    static List<Case> others() {
        String failed = "{ task { status { state: TASK_STATE_FAILED " + OOM + " %s } } }";
        String rollout = "rollout { meta { updated_at { seconds: 9 } } %s state: ";
        String locations = "named { volume_backups { %s locations { run: 1 destination { s3: 'a' } }"
                + " locations { run: 2 destination { s3: 'a' } } locations { destination { s3: 'unused' } }"
                + " locations { run: 1 destination { s3: 'deleted' } delete_order_id: 'o' } ";
        return List.of(
                new Case("copies of failed tasks",
                        "revision { failure_history { retained " + failed + " newest " + failed
                                + " recent { all { newest " + failed + " } out_of_memory { newest " + failed + " }}}}",
                        "", OOM_CODE),
                new Case("paused update", rollout + "ROLLOUT_STATE_PAUSED }", "", "paused_at { seconds: 9 }"),
                new Case("paused rollback", rollout + "ROLLOUT_STATE_ROLLBACK_PAUSED }", "",
                        "paused_at { seconds: 9 }"),
                Case.unchanged("paused with a time", rollout + "ROLLOUT_STATE_PAUSED paused_at { seconds: 3 } }"),
                Case.unchanged("running update", rollout + "ROLLOUT_STATE_UPDATING }"),
                new Case("failed update", "rollout { failure { " + OOM + " %s } }", "", OOM_CODE),
                new Case("failed deployment", "named { stack { rollout { failure { " + OOM + " %s } } } }", "",
                        OOM_CODE),
                new Case("certificate order",
                        "named { meta { updated_at { seconds: 9 } } certificate { order { %s } } }",
                        "", "placed_at { seconds: 9 }"),
                Case.unchanged("order with a time", "named { certificate { order { placed_at { seconds: 3 } } } }"),
                Case.unchanged("no order", "named { certificate {} }"),
                new Case("ended backup policy", locations + "} }", "", "ended_policy { destinations { s3: 'a' } }"),
                Case.unchanged("current backup policy", locations + "policy {} } }"),
                Case.unchanged("no backups", "named { volume_backups {} }"));
    }

    @ParameterizedTest
    @MethodSource({"nodes", "tasks", "others"})
    void readersGetTheCurrentFormAndSnapshotsTheOriginal(Case row) throws Exception {
        SnapshotRecord stored = row.with(row.stored);
        SnapshotRecord converted = row.with(row.converted);

        assertThat(restore(stored).convertedRecords()).containsExactly(converted);
        assertThat(restore(stored).records()).containsExactly(stored);
        assertThat(restore(converted).convertedRecords()).as("converted twice").containsExactly(converted);
    }

    @Test
    void aReplayedObjectIsConvertedLikeARestoredOne() throws Exception {
        ClusterState replayed = apply(withTask(), observe(OLD_FAILURE),
                "set_node_state { node_id: 'n' state: NODE_STATE_READY " + HELD + " }",
                "put_rollout { service_id: 's' state: ROLLOUT_STATE_PAUSED }");
        ClusterState restored = ClusterState.restore(HEADER, replayed.records().iterator());

        assertThat(replayed.task("t").orElseThrow().getStatus().hasErrorReason()).isTrue();
        assertThat(replayed.node("n").orElseThrow().getHeld()).isTrue();
        assertThat(replayed.rollout("s").orElseThrow().getPausedAt()).isEqualTo(replayed.wallTime());
        assertThat(restored.convertedRecords()).containsExactlyElementsOf(replayed.convertedRecords().toList());
    }

    /** Another release applies the same entries without converting, and must reach the same versions. */
    @Test
    void guardsSeeTheOriginal() throws Exception {
        String exited = "state: TASK_STATE_RUNNING container { exit_code: 1 ";
        ClusterState state = apply(withTask(), observe(exited + "}"));

        assertThat(statusVersion(apply(state, observe(exited + "}")))).as("repeated").isEqualTo(state.index());
        assertThat(statusVersion(apply(state, observe(exited + "started: true }")))).as("changed")
                .isEqualTo(state.index() + 1);
    }

    /** Otherwise a manager of another release that receives the snapshot would differ from its peers. */
    @Test
    void aLaterMutationCarriesNoConversionIntoTheSnapshot() throws Exception {
        ClusterState state = apply(withTask(), observe(OLD_FAILURE),
                "set_desired_state { task_id: 't' state: TASK_STATE_REMOVE }");

        Task inSnapshot = state.records().filter(SnapshotRecord::hasTask).findAny().orElseThrow().getTask();
        assertThat(inSnapshot.getStatus().hasErrorReason()).isFalse();
        assertThat(inSnapshot.getStatus().getContainer().getStarted()).isFalse();
        assertThat(state.task("t").orElseThrow().getStatus().getContainer().getStarted()).isTrue();
    }

    @Test
    void anOriginalGoesWithItsObjectOrItsOldValue() throws Exception {
        ClusterState state = apply(withTask(), observe(OLD_FAILURE),
                "set_node_state { node_id: 'n' state: NODE_STATE_READY " + HELD + " }",
                "put_rollout { service_id: 's' state: ROLLOUT_STATE_PAUSED }",
                "put_revision { service_id: 's' number: 1 failure_history { newest { task { status { " + OLD_FAILURE
                        + " } } } } }",
                "put_object { id: 'o' stack { rollout { failure { " + OOM + " } } } }");
        assertThat(state.originals().byKey()).hasSize(5);

        String[] removals = {"remove_task: 't'", "remove_revision { service_id: 's' number: 1 }", "remove_object: 'o'"};
        assertThat(apply(apply(state, removals), "remove_node: 'n'", "remove_rollout: 's'").originals().byKey())
                .isEmpty();
        assertThat(apply(apply(state, removals), "open_session { node_id: 'n' }", "put_rollout { service_id: 's' }")
                .originals().byKey()).isEmpty();
    }

    private static ClusterState restore(SnapshotRecord record) {
        return ClusterState.restore(HEADER, Stream.of(record).iterator());
    }

    private static ClusterState withTask() {
        return Applier.applyAhead(ClusterState.empty(), at(1, MutationSamples.node("n"),
                MutationSamples.session("n", "x"), MutationSamples.task("t", "s", 1), MutationSamples.assign("t", "n")))
                .state();
    }

    private static String observe(String status) {
        return "observe_task { task_id: 't' node_id: 'n' session_id: 'x' status { " + status + " } }";
    }

    private static long statusVersion(ClusterState state) {
        return state.task("t").orElseThrow().getStatus().getVersion();
    }

    private static ClusterState apply(ClusterState before, String... mutations) throws TextFormat.ParseException {
        ClusterState state = before;
        for (String mutation : mutations) {
            state = Applier.applyAhead(state, at(1000, TextFormat.parse(mutation, Mutation.class))).state();
        }
        return state;
    }
}
