package dev.mure.manager.planning.notifications;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.Explanation;
import dev.mure.v1.FailureKind;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecurringFailuresTest {

    private final Scenario web = Scenario.nodes(2);
    private final NotifiedScenario notified = new NotifiedScenario(web);

    /** Returns the notifications of this many crashes, each followed by a pause. */
    private List<String> crash(int times, Code code, int pauseSeconds) {
        List<String> messages = new ArrayList<>();
        for (int i = 0; i < times; i++) {
            web.crash(1, code);
            messages.addAll(notified.run(pauseSeconds));
        }
        return messages;
    }

    private List<Explanation> explain() {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all();
    }

    @Test
    void threeFailuresInAnHourAreOneNotificationThatEndsAfterAQuietHour() {
        web.create("v1", 1).settleFor(10_000);
        assertThat(crash(4, Code.NON_ZERO_EXIT, 1_860)).as("two an hour").isEmpty();

        assertThat(crash(8, Code.NON_ZERO_EXIT, 600)).containsExactly("PROBLEM web recurring-failures");
        assertThat(notified.last().getSummary())
                .isEqualTo("failed 3 times in the last hour: task: non-zero exit (137)");
        assertThat(notified.last().getCommand()).startsWith("mure service logs ");

        assertThat(notified.run(2_900)).isEmpty();
        assertThat(notified.run(200)).containsExactly("RESOLVED web recurring-failures");
    }

    @Test
    void twoKillsInADayNameTheLimitAndTheReleaseBeforeThem() {
        web.create("v1", 1).settleFor(10_000).update(task -> task.setResources(
                task.getResources().toBuilder()
                        .setLimits(task.getResources().getLimits().toBuilder().setMemoryBytes(32 << 20))))
                .settleFor(10_000);

        assertThat(crash(2, Code.OUT_OF_MEMORY, 7_200)).containsExactly("PROBLEM web recurring-failures");
        assertThat(notified.last().getSummary())
                .isEqualTo("ran out of memory 2 times in the last day; its limit is 32MiB");
        assertThat(notified.last().getCommand()).isEqualTo("mure service rollback --to 1 web");

        web.update("v3");
        assertThat(notified.run(120)).containsExactly("RESOLVED web recurring-failures");
        crash(2, Code.OUT_OF_MEMORY, 600);
        assertThat(explain().getFirst().getCommand()).as("revision 2 is stable, but had them too")
                .isEqualTo("mure service rollback --to 1 web");
        assertThat(new RollbackTargets(web.state(), web.service()).target().orElseThrow().getNumber()).isEqualTo(2);

        web.rollbackTo(2).settleFor(60_000);
        assertThat(explain()).isEmpty();
    }

    @Test
    @Tag("long")
    @Tag("monitoring")
    void aLargeServiceIsReportedOnlyAboveItsShareOfFailures() {
        web.create("v1", 100).settleFor(10_000);
        for (int minute = 0; minute < 180; minute += 3) {
            web.crash(minute % 100 + 1, Code.NON_ZERO_EXIT).advance(180_000).settle();
            assertThat(explain()).isEmpty();
        }

        for (int slot = 1; slot <= 40; slot++) {
            web.crash(slot, Code.NON_ZERO_EXIT).advance(20_000).settle();
        }
        web.settleFor(60_000);

        assertThat(explain()).extracting(Explanation::getCause).containsExactly("recurring-failures");
        assertThat(TaskFailures.of(web.state(), web.service().getId()).getRecent().getAll().getEntriesList())
                .hasSizeLessThanOrEqualTo(24);
        assertThat(new Explanations(web.state(), web.now() + 3_600_000, ManagerObservations.HEALTHY).all()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"exit 0", "engine", "update", "lost node", "job"})
    void otherEndsOfTasksDoNotCount(String end) {
        if (end.equals("job")) {
            web.createJob("v1", 1, 1, RestartPolicy.Condition.ON_FAILURE).settleFor(10_000);
        } else {
            web.create("v1", 1).settleFor(10_000);
        }
        for (int i = 0; i < 4; i++) {
            String node = web.newest(1).getNodeId();
            switch (end) {
                case "exit 0" -> web.observe(1, TaskState.TASK_STATE_COMPLETE);
                case "engine" -> web.fail(1, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_INFRASTRUCTURE);
                case "update" -> web.update("v" + (i + 2));
                case "lost node" -> web.nodeDown(node).settle().nodeUp(node);
                default -> web.crash(1, Code.OUT_OF_MEMORY);
            }
            web.advance(200_000).settleFor(160_000);
        }

        assertThat(explain()).isEmpty();
    }
}
