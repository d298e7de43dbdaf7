package dev.mure.cli.command.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.GetNodeReadinessResponse;
import dev.mure.v1.UpdateNodeResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code mure node update --availability active --wait}. */
@Tag("long")
@Tag("nodes")
class ActivationFollowerTest extends TestWithManager {
    private static final int POLLS_IN_SIX_MINUTES = 6 * 60 * 2;

    private void stubAwaited(int polls, String... names) {
        GetNodeReadinessResponse.Builder response = GetNodeReadinessResponse.newBuilder();
        for (String name : names) {
            response.addAwaitedBuilder().setName(name).setReason("away");
        }
        for (int i = 0; i < polls; i++) {
            manager.respond("GetNodeReadiness", response.build());
        }
    }

    private CliRun activate() {
        manager.respond("UpdateNode", UpdateNodeResponse.newBuilder().setId("n1").build());
        return mure("node", "update", "--availability", "active", "--wait", "h1");
    }

    @Test
    void waitsAsLongAsPartsReturn() {
        stubAwaited(POLLS_IN_SIX_MINUTES, "agent");
        stubAwaited(POLLS_IN_SIX_MINUTES, "db.1", "logs.h1");
        stubAwaited(1);
        assertThat(activate()).isEqualTo(new CliRun(ExitCode.OK, """
                h1
                waiting: agent: away
                waiting: db.1: away
                waiting: logs.h1: away
                h1 is back in service
                """, ""));
    }

    @Test
    void timesOutAlthoughATaskFlaps() {
        for (int i = 0; i < POLLS_IN_SIX_MINUTES; i++) {
            stubAwaited(1, "manager", "db.1");
            stubAwaited(1, "manager");
        }
        stubAwaited(1);
        CliRun run = activate();
        assertThat(run.exitCode()).isEqualTo(ExitCode.TIMED_OUT);
        assertThat(run.err())
                .isEqualTo(
                        "mure: node h1 is not back, without progress for 10m0s: manager: away; see 'mure explain'\n");
    }

    @Test
    void outlastsItsManagerBeforeAndAfterTheUpdate() {
        for (int i = 0; i < 200; i++) {
            manager.reject("UpdateNode", 503, "unavailable", "no leader");
            manager.reject("GetNodeReadiness", 503, "unavailable", "no leader");
        }
        stubAwaited(1);
        assertThat(activate().out()).containsSubsequence("waiting: ", "\nh1\n", "waiting: ", "h1 is back in service");
        assertThat(manager.bodies("UpdateNode").getLast()).isEqualTo(manager.bodies("UpdateNode").getFirst());
    }

    @Test
    void failsAtOnceIfTheNodeIsDrainedAgain() {
        manager.reject("GetNodeReadiness", 400, "failed_precondition", "no longer active");
        assertThat(activate()).isEqualTo(new CliRun(ExitCode.FAILURE, "h1\n", "mure: no longer active\n"));
    }

    @Test
    void advisesAnUpgradeIfTheManagerLacksAMethod() {
        manager.reject("GetNodeReadiness", 501, "unimplemented", "no such method");
        assertThat(activate()).isEqualTo(new CliRun(ExitCode.FAILURE, "h1\n",
                "mure: the manager does not support this request (no such method): upgrade the managers\n"));
    }
}
