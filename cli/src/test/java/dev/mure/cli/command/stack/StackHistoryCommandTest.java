package dev.mure.cli.command.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.format.TerminalText;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.ListStackDeploymentsResponse;
import dev.mure.v1.StackDeployment.Outcome;
import dev.mure.v1.StackDeploymentView;
import java.util.List;
import org.junit.jupiter.api.Test;

class StackHistoryCommandTest extends TestWithManager {

    private final ListStackDeploymentsResponse.Builder history = ListStackDeploymentsResponse.newBuilder();

    private StackDeploymentView.Builder add(long number, Outcome outcome, String author, int secondsAgo) {
        StackDeploymentView.Builder view = history.addDeploymentsBuilder();
        view.getDeploymentBuilder().setNumber(number).setOutcome(outcome).setAuthor(author)
                .setStartedAt(SampleViews.secondsAgo(secondsAgo));
        return view;
    }

    @Test
    void putsTheDetailsBelowEachRow() {
        add(2, Outcome.FAILED, "admin bob", 30).getDeploymentBuilder().setMessage("Fix it").addImages("web:3@sha256:x")
                .setError("shop_web: non-zero exit (1)");
        add(1, Outcome.COMPLETED, "admin alice", 300).setCurrent(true).addChanges("shop_db: added")
                .addChanges("shop_web: image web:1 -> web:2");
        manager.respond("ListStackDeployments", history.build());

        assertThat(mure("stack", "history", "shop").out()).isEqualTo("""
                DEPLOYMENT   STARTED          BY            OUTCOME
                2            30 seconds ago   admin bob     failed
                  Message: Fix it
                  Images:  web:3
                  Cause:   shop_web: non-zero exit (1)
                1            5 minutes ago    admin alice   completed, current
                  Changes: shop_db: added
                           shop_web: image web:1 -> web:2
                """);
        assertThat(mure("stack", "history", "--format", "{{.Deployment}}|{{.Message}}|{{.Changes}}", "shop").out())
                .isEqualTo("2|Fix it|\n1||shop_db: added; shop_web: image web:1 -> web:2\n");
    }

    @Test
    void fitsIntoAHundredColumnsWithoutLosingText() {
        add(12_345, Outcome.FAILED, "an operator on a manager's machine", 0).getDeploymentBuilder()
                .setMessage("界".repeat(200)).addAllKeptServices(List.of("shop_" + "d".repeat(58), "shop_cache"))
                .addImages("registry.example.test/" + "i".repeat(150)).setError("because\033[2J ".repeat(25) + "end");
        add(1, Outcome.COMPLETED, "deployer " + "c".repeat(64), 60).setCurrent(true).setFailedRequests("all")
                .addChanges("shop_web: " + "env NAME, ".repeat(20) + "last");
        manager.respond("ListStackDeployments", history.build());

        String out = mure("stack", "history", "shop").out();

        assertThat(out.lines().mapToInt(TerminalText::width).max()).hasValue(100);
        assertThat(out)
                .contains("an operator on a manager's machine", "shop_cache", "end", "failed its requests", "last")
                .doesNotContain("\033");
        assertThat(out.chars().filter(character -> character == '界')).hasSize(200);
    }
}
