package dev.mure.manager.planning.stop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.docker.DockerText;
import dev.mure.manager.api.enrolment.LeaveCluster;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.task.Slot;
import dev.mure.v1.DesiredState;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the causes of stops, and what an explicit budget counts. */
class StopGateTest {

    private static Scenario global() {
        return Scenario.nodes(3).createGlobal("v1").maxUnavailable(1).settleFor(6_000);
    }

    @Test
    void theManualHasTheSameTable() throws IOException {
        String manual = Files.readString(Path.of("../docs/reference/details/rollout-details.md"));
        List<String> rows = Pattern.compile("(?m)^\\| `([a-z-]+)` \\| [^|]+ \\| (yes|no) \\| ([^|]+) \\|$")
                .matcher(manual).results()
                .map(row -> row.group(1) + ' ' + row.group(2) + ' ' + row.group(3).replaceAll(", if it is .*", ""))
                .toList();

        assertThat(rows).containsExactlyElementsOf(
                Stream.of(StopCause.values()).filter(cause -> !DockerText.of(cause).isEmpty())
                        .map(cause -> DockerText.of(cause) + (StopRules.of(cause).awaitsSuccessor() ? " yes " : " no ")
                                + switch (StopRules.of(cause).limit()) {
                                    case BUDGET -> "the budget";
                                    case BUDGET_OF_PRESENT_NODES ->
                                            "the budget, without a global service's absent nodes";
                                    case EXPLICIT_BUDGET_TOGETHER -> "an explicit budget";
                                    case TURNS_OF_MEMBERS -> "its turn";
                                    case NONE -> "nothing";
                                })
                        .toList());
    }

    @Test
    void aRunningTaskStopsOnlyWithAPermit() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle();
        Task task = web.oldest(1);
        Plan.Builder plan = new Plan.Builder();

        assertThatThrownBy(() -> plan.cancel(task)).hasMessageContaining("needs a permit");
        for (StopCause cause : List.of(StopCause.STOP_CAUSE_UPDATE, StopCause.STOP_CAUSE_REDUNDANT)) {
            assertThatThrownBy(() -> StopGate.atOnce(cause, task, TaskState.TASK_STATE_SHUTDOWN))
                    .hasMessageContaining("cannot stop at once");
        }
        StopGate.cancelRedundant(web.state(), task, plan);
        assertThat(new StopGate(web.state(), web.service(), web.now())
                .stop(Stop.ofSlot(StopCause.STOP_CAUSE_DRAIN, Slot.allOf(web.state(), "web").getFirst()), plan))
                .isFalse();
        assertThat(plan.build()).isEqualTo(Plan.EMPTY);
    }

    @Test
    void eachStopRecordsItsCause() {
        Scenario web = Scenario.nodes(2).create("v1", 1).settleFor(6_000).update("v2").settleFor(20_000).rollback()
                .settleFor(20_000)
                .availability("n1", Node.Availability.DRAIN).settle().availability("n1", Node.Availability.ACTIVE)
                .nodeDown("n2").settleFor(1_000).scale(0).settle();

        assertThat(web.stops()).containsExactly("n1 update", "n1 rollback", "n1 drain", "n2 node-gone",
                "n1 scale-down");
    }

    @Test
    void aTaskKeepsItsFirstCauseAndOneThatHasFailedGetsNone() {
        Scenario web =
                Scenario.nodes(1).create("busy", 1).settle().observe(1, TaskState.TASK_STATE_FAILED).settleFor(6_000);
        assertThat(web.oldest(1).getDesired().getStopCause()).isEqualTo(StopCause.STOP_CAUSE_UNSPECIFIED);

        web.update("v2").settle().remove();
        assertThat(web.oldest(1).getDesired()).returns(TaskState.TASK_STATE_REMOVE, DesiredState::getState)
                .returns(StopCause.STOP_CAUSE_UPDATE, DesiredState::getStopCause);
    }

    @Test
    void aLargeRolloutReportsOnlyItsFirstStops() {
        assertThat(Scenario.nodes(3).create("v1", 30).settleFor(6_000).update("v2").settleFor(20_000).stops())
                .hasSize(20);
    }

    @Test
    void aSlotThatIsNotRestartedCounts() {
        Scenario web = Scenario.nodes(3).create("v1", 3, restart -> restart.setCondition(RestartPolicy.Condition.NONE))
                .maxUnavailable(1)
                .settleFor(6_000).observe(1, TaskState.TASK_STATE_FAILED).availability("n2", Node.Availability.DRAIN)
                .settleFor(60_000);

        assertThat(web.stops()).isEmpty();
        assertThat(web.problems()).contains("budget-used-up: mure service update --max-unavailable 2 web");
        assertThat(web.maxUnavailable(2).settle().stops()).containsExactly("n2 drain");
    }

    @ParameterizedTest
    @ValueSource(strings = {"active", "removed", "excluded", "raised"})
    void aSecondDrainOfAGlobalServiceWaitsForTheFirstNode(String firstNode) {
        Scenario web = global().availability("n1", Node.Availability.DRAIN).settleFor(1_000)
                .availability("n2", Node.Availability.DRAIN).settleFor(600_000).leaderChange();
        assertThat(web.stops()).containsExactly("n1 drain");
        assertThat(web.problems()).containsExactly("budget-used-up: mure service update --max-unavailable 2 web");

        switch (firstNode) {
            case "active" -> assertThat(web.availability("n1", Node.Availability.ACTIVE).stops())
                    .as("until its task runs").hasSize(1);
            case "removed" -> web.nodeDown("n1").removeNode("n1");
            case "excluded" -> web.constrain("v1", "node.id!=n1");
            default -> web.maxUnavailable(2);
        }
        assertThat(web.settleFor(1_000).stops()).containsExactly("n1 drain", "n2 drain");
        assertThat(web.remove().settle().state().services()).isEmpty();
    }

    @Test
    void withoutALimitDrainsOfAGlobalServiceDoNotWait() {
        Scenario web = Scenario.nodes(3).createGlobal("v1").settleFor(6_000).availability("n1", Node.Availability.DRAIN)
                .availability("n2", Node.Availability.DRAIN).settle();

        assertThat(web.stops()).containsExactly("n1 drain", "n2 drain");
        assertThat(web.state().tasks()).hasSize(1);
    }

    @Test
    void aNodeThatNeverHadTheTaskDoesNotCount() {
        Scenario web = Scenario.nodes(3).availability("n3", Node.Availability.DRAIN).createGlobal("v1")
                .maxUnavailable(1).settleFor(6_000);

        assertThat(web.update("v2").settleFor(20_000).update()).startsWith("completed");
    }

    @Test
    void aNodeThatHasRefusedItsFirstTaskDoesNotCount() {
        Scenario web = Scenario.nodes(2).createGlobal("v1").constrain("v1", "node.labels.zone!=b").zone("n2", "b")
                .update(spec -> {
                    spec.getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("db")
                            .setTarget("/var/lib/mysql")
                            .getVolumeOptionsBuilder().getDriverConfigBuilder().setName("nfs");
                    return spec;
                }).settleFor(30_000).maxUnavailable(1);

        assertThat(web.zone("n2", "a").settle().newest(2).getStatus().getError()).startsWith("only one task may write");
        assertThat(web.zone("n1", "b").settleFor(1_000).placement()).isEqualTo("2@n2");
        assertThat(web.countRunning("v1")).isEqualTo(1);
    }

    @Test
    void aNodeThatHasLeftDoesNotCount() {
        Scenario web = global();
        web.commit(new LeaveCluster("n3", LeaveClusterRequest.getDefaultInstance()).decide(web.state(), web.now())
                .mutations().stream().map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));

        assertThat(web.settleFor(70_000).nodeDown("n3").update("v2").settleFor(20_000).update())
                .startsWith("completed");
    }

    @Test
    void removedLabelsArePaced() {
        Scenario web = Scenario.nodes(3).createGlobal("v1").constrain("busy", "node.labels.zone!=b").settleFor(30_000)
                .maxUnavailable(1);
        web.zone("n1", "b").zone("n2", "b").settleFor(5_000);
        assertThat(web.stops()).filteredOn(stop -> stop.endsWith("placement")).containsExactly("n1 placement");

        web.observe(web.tasks(1).getLast(), TaskState.TASK_STATE_SHUTDOWN);
        assertThat(web.stops()).endsWith("n1 placement", "n2 placement");
    }

    @Test
    void aDeadNodeHoldsUpAGlobalUpdateButNotItsRollback() {
        Scenario web = global().update("v2").settleFor(20_000).nodeDown("n3").update("v3").settleFor(60_000);
        assertThat(web.countRunning("v3")).isZero();
        assertThat(web.problems()).first().isEqualTo("budget-used-up: mure service update --max-unavailable 2 web");

        assertThat(web.settleFor(600_000).update()).startsWith("paused").endsWith("raise the limit");
        assertThat(web.problems()).noneMatch(problem -> problem.startsWith("update-stuck"));
        assertThat(web.rollbackTo(1).settleFor(20_000).update()).startsWith("rollback_completed");
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }

    @Test
    void aUsedUpBudgetRollsNothingBack() {
        Scenario web = global().updatePolicy(policy -> policy.setFailureAction(UpdateConfig.FailureAction.ROLLBACK))
                .nodeDown("n3").update("v2").settleFor(700_000);

        assertThat(web.update()).startsWith("paused");
        assertThat(web.service().getRevision()).isEqualTo(2);
    }
}
