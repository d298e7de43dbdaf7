package dev.mure.cli.command.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.AcceptLostHistoryRequest;
import dev.mure.v1.AcceptLostHistoryResponse;
import dev.mure.v1.AffectedTask;
import dev.mure.v1.LostHistoryPlan;
import dev.mure.v1.PlanLostHistoryResponse;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class SwarmAcceptLossTest extends TestWithManager {

    private static final LostHistoryPlan PLAN = LostHistoryPlan.newBuilder()
            .addTasks(AffectedTask.newBuilder().setTaskId("t0").setNodeName("n2"))
            .addTasks(AffectedTask.newBuilder().setName("new.1").setNodeName("n1").setImage("new:1"))
            .addTasks(AffectedTask.newBuilder().setName("web.2").setNodeName("n1").setImage("web:2")
                    .setReplacementImage("web:1"))
            .addManagerNames("m1")
            .addSilentNodeNames("n3")
            .build();

    @Test
    void thePlanListsTheTasksAndChangesNothing() {
        manager.respond("PlanLostHistory", PlanLostHistoryResponse.newBuilder().setPlan(PLAN).build());

        CliRun run = mure("swarm", "accept-loss", "--plan");

        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.out()).isEqualToNormalizingWhitespace("""
                3 tasks would be stopped or replaced.

                TASK    NODE   IMAGE   WOULD
                t0      n2             stop; its agent does not know its service
                new.1   n1     new:1   stop
                web.2   n1     web:2   be replaced, with web:1

                Managers that would set their data aside and join again: m1
                Nodes that have not reported their tasks: n3
                """);
        assertThat(manager.bodies("AcceptLostHistory")).isEmpty();
    }

    @Test
    void acceptsWithARequestId() throws IOException {
        manager.respond("AcceptLostHistory", AcceptLostHistoryResponse.newBuilder().setIndex(7).build());

        assertThat(mure("swarm", "accept-loss")).isEqualTo(
                new CliRun(ExitCode.OK, "The loss is accepted.\nNo known task will be stopped or replaced.\n", ""));
        assertThat(AcceptLostHistoryRequest.parseFrom(manager.bodies("AcceptLostHistory").getFirst()).getRequest()
                .getId()).isEqualTo("request-1");
    }
}
