package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.json.JsonView;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The fields of {@code /version} that the agent needs.
 *
 * @param names the names of the platform and of its components
 */
public record EngineVersion(String version, Optional<ApiVersion> api, List<String> names) {

    public static EngineVersion of(JsonView json) {
        return new EngineVersion(json.string("Version"), ApiVersion.negotiate(json.string("ApiVersion")),
                Stream.concat(Stream.of(json.object("Platform")), json.objects("Components").stream())
                        .map(part -> part.string("Name")).toList());
    }

    /** True for Podman, which creates a network's bridge only with its first container: too late for the agent. */
    public boolean isPodman() {
        return names.contains("Podman Engine");
    }
}
