package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.node.DataDirectory;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AgentProcessTest {

    @TempDir
    Path dir;

    /** The agent's service may be restarted repeatedly while clients keep their connections open. */
    @Test
    void atMostFourProcessesLingerAfterTheirAgentsStop() throws Exception {
        DataDirectory directory = DataDirectory.open(dir);
        List<FileLock> locks = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            locks.add(AgentProcess.acquireDrainPermit(directory).orElseThrow());
        }
        assertThat(AgentProcess.acquireDrainPermit(directory)).isEmpty();
        locks.getFirst().close();
        assertThat(AgentProcess.acquireDrainPermit(directory)).isPresent();
    }
}
