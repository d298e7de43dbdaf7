package dev.mure.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.TestTrust;
import dev.mure.trust.NodeRole;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class JoinInstructionsTest {

    private final TestTrust trust = new TestTrust("0cluster00000000000000000");
    private final JoinInstructions instructions = new JoinInstructions("10.0.0.1:7370", false, "mure", "node1");

    @Test
    void printsTheJoinCommands() {
        assertThat(instructions.joinText(Optional.of(trust.toClusterTrust())))
                .startsWith("Swarm initialized: current node (node1) is now a manager.\n")
                .contains("\n    mure agent --runtime docker --join 10.0.0.1:7370 --token "
                        + trust.token(NodeRole.WORKER).text() + "\n")
                .contains("\n    mure manager --join 10.0.0.1:7370 --token "
                        + trust.token(NodeRole.MANAGER).text() + "\n");
    }

    @Test
    void keepsTheTokensOutOfLogs() {
        assertThat(instructions.joinText(Optional.empty()))
                .contains("run 'mure swarm join-token worker' here")
                .contains("'mure swarm join-token manager'")
                .doesNotContain("--token", "$(");
    }
}
