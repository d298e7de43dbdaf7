package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.json.JsonView;
import java.util.List;
import java.util.Optional;

/**
 * The fields of an image that the agent needs. A listing has neither the layers nor the configuration.
 *
 * @param config empty if the engine does not report it
 */
public record EngineImage(String id, List<String> tags, List<String> digests, List<String> layers,
        Optional<ProcessConfig> config) {

    static EngineImage of(JsonView json) {
        return new EngineImage(json.string("Id"), json.strings("RepoTags"), json.strings("RepoDigests"),
                json.object("RootFS").strings("Layers"),
                json.string("Os").isEmpty() || !json.has("Config")
                        ? Optional.empty()
                        : Optional.of(ProcessConfig.of(json.object("Config"))));
    }
}
