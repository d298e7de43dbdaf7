package dev.mure.lab;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What the agents of a cluster run tasks with. */
public sealed interface AgentRuntime {

    /** Plain processes. */
    record Processes() implements AgentRuntime {
        @Override
        public List<String> flags(String agent, Path images) {
            return List.of("--runtime", "process", "--images", images.toString());
        }
    }

    /** An engine. */
    record Docker(Path socket) implements AgentRuntime {
        @Override
        public List<String> flags(String agent, Path images) {
            return List.of("--runtime", "docker", "--docker-host", "unix://" + socket);
        }
    }

    /** An engine for each agent, by its name. */
    record Engines(Map<String, Path> sockets) implements AgentRuntime {
        @Override
        public List<String> flags(String agent, Path images) {
            return new Docker(Optional.ofNullable(sockets.get(agent)).orElseThrow()).flags(agent, images);
        }
    }

    /**
     * Flags of {@code mure agent}.
     *
     * @param agent
     *            its name
     * @param images
     *            directory with the images for processes
     */
    List<String> flags(String agent, Path images);
}
