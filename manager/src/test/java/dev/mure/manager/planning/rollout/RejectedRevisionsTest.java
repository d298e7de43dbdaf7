package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.v1.Revision;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which revisions are rejected, and the rollback targets that follow. */
class RejectedRevisionsTest {

    private final Scenario web = Scenario.nodes(3).create("v1", 2).settleFor(10_000)
            .updatePolicy(update -> update.setFailureAction(FailureAction.ROLLBACK));

    /** Performs steps such as {@code v2} (an update), {@code back} and {@code to1}, and lets each of them finish. */
    private void perform(String steps) {
        for (String step : steps.split(" ", -1)) {
            if (step.equals("back")) {
                web.rollback();
            } else if (step.startsWith("to")) {
                web.rollbackTo(Long.parseLong(step.substring(2)));
            } else {
                web.update(step);
            }
            web.settleFor(20_000);
        }
    }

    private String rejected() {
        return web.state().revisionsOf("web").stream().filter(Revision::getRejected)
                .map(revision -> Long.toString(revision.getNumber())).collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # steps               | current | rejected | target of a manual rollback
            v2 back crash         | 1 | 2 3   | 0
            v2 v3 back v4 back    | 2 | 3 4   | 4
            v2 back               | 1 | 2     | 2
            v2 back back          | 2 | 1     | 1
            v2 back back back     | 1 | 2     | 2
            v2 back back crash    | 2 | 1 3   | 0
            v2 crash              | 2 | 3     | 1
            v2 v3 to1 crash       | 1 | 3 4   | 2
            v2 back crash to2     | 2 | 1 3   | 1
            v2 back v2            | 3 | ''    | 1
            v2 back v2 crash      | 3 | 4     | 1
            v2 back v2 back crash | 1 | 2 3 4 | 0
            """)
    void aRollbackReturnsToWhatRanBefore(String steps, long current, String rejected, long target) {
        perform(steps);

        assertThat(web.service().getRevision()).isEqualTo(current);
        assertThat(rejected()).isEqualTo(rejected);
        assertThat(new RollbackTargets(web.state(), web.service()).manualTarget().map(Revision::getNumber).orElse(0L))
                .isEqualTo(target);
    }

    @Test
    void aRollbackSaysThatItUndoesThePreviousOne() {
        perform("v2 back");

        assertThat(web.rollback().update())
                .isEqualTo("rollback_started: manually requested rollback, which undoes the previous one");
    }

    @Test
    void aRollbackFromAnUnfinishedUpdateIsNotUndone() {
        perform("v2");
        web.update("v3").settle();

        perform("back back");

        assertThat(web.countRunning("v1")).isEqualTo(2);
        assertThat(rejected()).isEqualTo("2 3");
    }

    @Test
    void anAbortSkipsRejectedRevisionsAndRejectsItsOwn() {
        perform("v2 back");
        web.update("v3").settle();

        web.control(RolloutControl.abort(web.state(), web.service(), web.now())).settleFor(20_000);

        assertThat(web.countRunning("v1")).isEqualTo(2);
        assertThat(rejected()).isEqualTo("2 3");
        assertThat(new RollbackTargets(web.state(), web.service()).manualTarget()).isEmpty();
    }

    @Test
    void adviceNeverRecommendsUndoingARollback() {
        perform("v2 v3");

        web.rollback().settle().observe(1, TaskState.TASK_STATE_FAILED).settleFor(20_000);

        assertThat(new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).of(web.service()))
                .singleElement().satisfies(explanation -> {
                    assertThat(explanation.getStep()).startsWith("roll back to revision 1,");
                    assertThat(explanation.getCommand()).isEqualTo("mure service rollback --to 1 web");
                    assertThat(explanation.getAction().getRevision()).isEqualTo(1);
                });
    }
}
