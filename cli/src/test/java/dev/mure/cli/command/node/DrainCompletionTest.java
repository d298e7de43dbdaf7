package dev.mure.cli.command.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListSoleCopiesResponse;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.ListVolumesResponse;
import dev.mure.v1.MoveBackupsResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.PlanNodeUpdateResponse;
import dev.mure.v1.SoleCopy;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateNodeResponse;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a drain waits for besides the node's own tasks. */
class DrainCompletionTest extends TestWithManager {
    private static final SoleCopy BACKUPS = SoleCopy.newBuilder().setKind(SoleCopy.Kind.BACKUPS)
            .setDescription("the backups of volume a").setMovable(true).setMoving(true).build();
    private static final SoleCopy DIRECTORY = SoleCopy.newBuilder().setKind(SoleCopy.Kind.DIRECTORY)
            .setDescription("directory /srv").setHint("copy it").build();
    private static final TaskView STARTING =
            SampleViews.task("new", 1, 1, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_STARTING, 1, "");

    @BeforeEach
    void stubDrainedNode() {
        manager.respond("UpdateNode", UpdateNodeResponse.newBuilder().setId("n1").build());
        manager.respond("PlanNodeUpdate", PlanNodeUpdateResponse.getDefaultInstance());
        manager.respond("ListVolumes", ListVolumesResponse.getDefaultInstance());
        manager.respond("ListNodes", ListNodesResponse.newBuilder().addNodes(NodeView.newBuilder()
                .setNode(Node.newBuilder().setId("n1").setName("h1").setAvailability(Node.Availability.DRAIN)))
                .build());
    }

    private CliRun drain(String flags) {
        return mure(("node update --availability drain " + flags + " h1").split(" "));
    }

    private void stubCopies(SoleCopy... copies) {
        manager.respond("ListSoleCopies", ListSoleCopiesResponse.newBuilder().addAllCopies(List.of(copies)).build());
    }

    private void stubTasks(TaskView... tasks) {
        manager.respond("ListTasks", ListTasksResponse.newBuilder().addAllTasks(List.of(tasks)).build());
    }

    /** The task is seen before the drain and once after it. Each further poll lists the node, then the slot. */
    private void stubDeparture(TaskView task, List<TaskView> replacements) {
        stubTasks(task);
        stubTasks(task);
        for (TaskView replacement : replacements) {
            stubTasks();
            stubTasks(replacement);
        }
    }

    @Test
    void waitsUntilTheReplacementRuns() {
        stubDeparture(SampleViews.running(1, 1), List.of(STARTING, SampleViews.running(1, 1)));
        assertThat(drain("--wait")).isEqualTo(new CliRun(ExitCode.OK, """
                h1
                overall progress: 0 out of 1 tasks have left
                waiting: redis.1: its replacement task is starting
                overall progress: 1 out of 1 tasks have left
                """, ""));
    }

    @Test
    void doesNotWaitForATaskThatWaitsForTheNode() {
        TaskView.Builder stranded = STARTING.toBuilder();
        stranded.getTaskBuilder().clearNodeId().getStatusBuilder().setState(TaskState.TASK_STATE_PENDING)
                .setError("its data is on h1");
        stubDeparture(SampleViews.running(1, 1), List.of(stranded.build()));
        assertThat(drain("--wait").out()).doesNotContain("waiting").endsWith("1 out of 1 tasks have left\n");
    }

    @Test
    void doesNotWaitForASlotThatWasNotRunning() {
        stubDeparture(STARTING, List.of(STARTING));
        assertThat(drain("--wait").out()).doesNotContain("waiting").endsWith("1 out of 1 tasks have left\n");
    }

    @Test
    void waitsForTheBackupsAndWarnsOfTheRest() {
        manager.respond("MoveBackups", MoveBackupsResponse.getDefaultInstance());
        stubCopies(BACKUPS, DIRECTORY);
        stubCopies(DIRECTORY);
        CliRun run = drain("--move-volumes");
        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.out()).isEqualTo("h1\nmoving the backups of volume a\n");
        assertThat(run.err()).hasLineCount(1).endsWith("h1 is still needed for directory /srv: copy it\n");
    }

    @ParameterizedTest
    @CsvSource({"--move-volumes --wait, true, true", "--move-volumes --wait, false, false",
        "--move-volumes, true, false"})
    void failsIfIrreplaceableDataStays(String flags, boolean irreplaceable, boolean fails) {
        stubTasks();
        manager.respond("MoveBackups", MoveBackupsResponse.getDefaultInstance());
        stubCopies(DIRECTORY.toBuilder().setIrreplaceable(irreplaceable).build());
        CliRun run = drain(flags);
        assertThat(run.exitCode()).as(run.err()).isEqualTo(fails ? ExitCode.FAILURE : ExitCode.OK);
        assertThat(run.err()).contains("h1 is still needed for directory /srv");
    }

    @Test
    void thePlanTellsWhatMovesAndWhatStays() {
        stubCopies(BACKUPS, DIRECTORY);
        CliRun run = drain("--move-volumes --plan");
        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.out()).startsWith("the backups of volume a: would move to another node\n");
        assertThat(run.err()).hasLineCount(1).endsWith("h1 would still be needed for directory /srv: copy it\n");
        assertThat(manager.bodies("MoveBackups")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--move-volumes", "--move-volumes --plan"})
    void warnsOnceOfBackupsThatJoinTheirVolume(String flags) {
        manager.respond("MoveBackups", MoveBackupsResponse.newBuilder().addWarnings("both on h2").build());
        manager.respond("ListSoleCopies", ListSoleCopiesResponse.newBuilder().addWarnings("both on h2").build());

        assertThat(drain(flags).err()).isEqualTo("mure: both on h2\n");
    }

    @Test
    void drainsAlthoughTheBackupsCannotMove() {
        manager.reject("MoveBackups", 400, "failed_precondition", "not now");
        manager.respond("ListSoleCopies", ListSoleCopiesResponse.getDefaultInstance());
        CliRun run = drain("--move-volumes");
        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.err()).contains("cannot move backups off h1: not now");
    }
}
