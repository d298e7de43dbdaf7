package dev.mure.cli.command.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.Explanation;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateNodeResponse;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code mure node update --availability drain --wait}. */
@Tag("long")
@Tag("nodes")
class DrainFollowerTest extends TestWithManager {

    @BeforeEach
    void stubDrainedNode() {
        manager.respond("UpdateNode", UpdateNodeResponse.newBuilder().setId("n1").build());
        stubAvailability(Node.Availability.DRAIN);
        manager.respond("Explain", ExplainResponse.newBuilder()
                .addExplanations(Explanation.newBuilder().setCause("node-draining")
                        .addDetails("redis.1: update-parallelism allows no further task of its service to stop"))
                .addExplanations(Explanation.newBuilder().setCause("program-ended").addDetails("tried on h1"))
                .build());
    }

    private void stubAvailability(Node.Availability availability) {
        manager.respond("ListNodes", ListNodesResponse.newBuilder()
                .addNodes(NodeView.newBuilder().setNode(Node.newBuilder().setId("n1").setAvailability(availability)))
                .build());
    }

    private void stubRunningTasks(int tasks) {
        ListTasksResponse.Builder response = ListTasksResponse.newBuilder()
                .addTasks(
                        SampleViews.task("old", 9, 1, TaskState.TASK_STATE_SHUTDOWN, TaskState.TASK_STATE_SHUTDOWN, 9,
                                ""))
                .addTasks(SampleViews.running(8, 1).toBuilder().setLost(true));
        for (int slot = 1; slot <= tasks; slot++) {
            response.addTasks(SampleViews.running(slot, 1));
        }
        manager.respond("ListTasks", response.build());
    }

    private CliRun drain(String... extraArguments) {
        String[] arguments = {"node", "update", "--availability", "drain", "--wait", "h1"};
        return mure(Stream.concat(Arrays.stream(arguments), Arrays.stream(extraArguments))
                .toArray(String[]::new));
    }

    @Test
    void showsProgressAsTasksLeave() {
        stubRunningTasks(2); // The first response is read before the drain.
        stubRunningTasks(2);
        stubRunningTasks(1);
        stubRunningTasks(0);
        assertThat(drain()).isEqualTo(new CliRun(ExitCode.OK, """
                h1
                overall progress: 0 out of 2 tasks have left
                overall progress: 1 out of 2 tasks have left
                overall progress: 2 out of 2 tasks have left
                """, ""));
    }

    @Test
    void reportsTheWaitReasonAndTimesOutWithoutProgress() {
        stubRunningTasks(1);
        assertThat(drain()).isEqualTo(new CliRun(ExitCode.TIMED_OUT, """
                h1
                overall progress: 0 out of 1 tasks have left
                waiting: redis.1: update-parallelism allows no further task of its service to stop
                """,
                "mure: node h1 is not empty: 1 task is still there, without progress for 10m0s; see 'mure explain h1'\n"));
    }

    @Test
    void waitsBeyondItsTimeoutForATaskWithinItsGracePeriod() {
        for (String remaining : List.of("29m50s", "29m49s")) {
            manager.respond("Explain", ExplainResponse.newBuilder().addExplanations(Explanation.newBuilder()
                    .setCause("slow-stop").addDetailKeys("t1").addDetails("redis.1.t1 on h1 is killed in " + remaining))
                    .build());
        }
        int pollsInElevenMinutes = 11 * 60 * 2;
        for (int i = 0; i < pollsInElevenMinutes; i++) {
            stubRunningTasks(1);
        }
        stubRunningTasks(0);

        CliRun run = drain();
        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.out()).containsOnlyOnce("waiting: redis.1.t1 on h1 is killed in");
    }

    @Test
    void outlastsALongElection() {
        stubRunningTasks(1);
        for (int i = 0; i < 80; i++) {
            manager.reject("ListTasks", 503, "unavailable", "no leader");
        }
        stubRunningTasks(0);

        assertThat(drain().exitCode()).isEqualTo(ExitCode.OK);
    }

    @Test
    void failsIfTheNodeIsReactivated() {
        stubRunningTasks(1);
        stubAvailability(Node.Availability.ACTIVE);
        CliRun run = drain("--quiet");
        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(run.out()).isEqualTo("h1\n");
        assertThat(run.err()).startsWith("mure: node h1 is no longer drained");
    }

    @Test
    void waitRequiresAvailabilityDrain() {
        assertThat(mure("node", "update", "--availability", "pause", "--wait", "h1").err())
                .startsWith("mure: --wait requires --availability drain");
        assertThat(mure("node", "update", "--wait", "h1").exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    }
}
