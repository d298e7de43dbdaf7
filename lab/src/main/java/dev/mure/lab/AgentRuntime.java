package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The runtime with which a cluster's agents run tasks. */
@Internal
public sealed interface AgentRuntime {

    /** Runs tasks as plain processes. */
    record Processes() implements AgentRuntime {
        @Override
        public List<String> flags(String agent, Path images) {
            return List.of("--runtime", "process", "--images", images.toString());
        }
    }

    /** Runs tasks on one Docker engine that all agents share. */
    record Docker(Path socket) implements AgentRuntime {
        @Override
        public List<String> flags(String agent, Path images) {
            return List.of("--runtime", "docker", "--docker-host", "unix://" + socket);
        }
    }

    /** Runs tasks on a separate Docker engine for each agent that has a socket here, and otherwise as processes. */
    record Engines(Map<String, Path> sockets) implements AgentRuntime {
        @Override
        public List<String> flags(String agent, Path images) {
            Path socket = sockets.get(agent);
            return (socket == null ? new Processes() : new Docker(socket)).flags(agent, images);
        }
    }

    /**
     * Returns the flags for {@code mure agent}.
     *
     * @param agent the agent's name
     * @param images the directory with the images for the process runtime
     */
    List<String> flags(String agent, Path images);
}
