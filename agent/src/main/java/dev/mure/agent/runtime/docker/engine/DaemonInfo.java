package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.json.JsonView;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/** The response to {@code /info}. A field that the engine omits, or that has an unknown form, reads as empty. */
public record DaemonInfo(JsonView json) {

    /** True if the engine is rootless, in which case it has its own network and mount namespaces. */
    public boolean isRootless() {
        return hasSecurityOption("name=rootless");
    }

    public boolean remapsUsers() {
        return hasSecurityOption("name=userns");
    }

    private boolean hasSecurityOption(String name) {
        return json.strings("SecurityOptions").stream().anyMatch(option -> option.contains(name));
    }

    public Optional<Path> rootDirectory() {
        return Optional.of(json.string("DockerRootDir")).filter(path -> !path.isEmpty()).map(Path::of);
    }

    public boolean usesContainerdStore() {
        return json.nestedStrings("DriverStatus").contains("io.containerd.snapshotter.v1");
    }

    public Optional<Path> containerdSocket() {
        return Optional.of(json.object("Containerd").string("Address")).filter(path -> !path.isEmpty()).map(Path::of);
    }

    public boolean hasMirrors() {
        return !json.object("RegistryConfig").strings("Mirrors").isEmpty();
    }

    /** True if containers survive a restart of the engine. */
    public boolean hasLiveRestore() {
        return json.isTrue("LiveRestoreEnabled");
    }

    /** Returns the time on the engine's clock. */
    public Optional<Instant> time() {
        return json.time("SystemTime");
    }

    /** True if the engine is in a Docker Swarm, which starts containers that Mure does not track. */
    public boolean isInDockerSwarm() {
        return !Set.of("", "inactive").contains(json.object("Swarm").string("LocalNodeState"));
    }

    /** Returns the engine's node id in a Docker Swarm; empty if it is in none. */
    public String swarmNodeId() {
        return json.object("Swarm").string("NodeID");
    }
}
