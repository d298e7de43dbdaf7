package dev.mure.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeFactoryTest {

    @Test
    void agentsIgnoreTheDiskOfTheHost() throws Exception {
        try (ClusterDirectory directory = ClusterDirectory.create("mure-factory-")) {
            Path script = Files.writeString(directory.subdirectory("bin").resolve("mure"),
                    "#!/bin/sh\necho \"check=$MURE_DISK_SPACE_CHECK\"\n");
            SystemCommand.run(List.of("chmod", "+x", script.toString()));
            MureProcess agent = new NodeFactory(ClusterShape.of(1, 1), new AgentRuntime.Processes(),
                    new Network.Loopback(), new Distribution(script, Map.of()), directory)
                    .createAgent("a1", List.of(), Map.of());

            agent.start();

            assertThat(agent.awaitExit()).isZero();
            assertThat(agent.log()).contains("check=off");
        }
    }
}
