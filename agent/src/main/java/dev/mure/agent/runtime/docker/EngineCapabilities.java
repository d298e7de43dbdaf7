package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.model.Info;
import com.github.dockerjava.api.model.LocalNodeState;
import dev.mure.agent.runtime.DeclaredResources;
import dev.mure.agent.runtime.SpecSupport;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.v1.GenericResource;
import dev.mure.v1.Label;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Derives an engine's capabilities on its kernel from its {@code /info} response. */
final class EngineCapabilities {

    private EngineCapabilities() {}

    /**
     * Returns the spec fields that the engine supports; a flag that the engine omits counts as supported. Without CFS
     * quotas an engine rejects a container with a CPU limit, whereas it ignores an unsupported memory limit.
     */
    static SpecSupport of(Info engine, Optional<ApiVersion> version) {
        SpecSupport said = SpecSupport.honouring(ContainerCreateRequest.HONOURED);
        List<String> unsupported =
                Stream.concat(said.unsupported().stream(), EngineMounts.unsupported(version).stream()).toList();
        return new SpecSupport(
                with(Boolean.FALSE.equals(engine.getCpuCfsQuota()), "resources.limits.nano_cpus", unsupported),
                with(hasUnifiedGroups(engine), "resources.memory_swappiness",
                        with(Boolean.FALSE.equals(engine.getMemoryLimit()), "resources.limits.memory_bytes",
                                said.ignored())));
    }

    /** cgroup v2 supports a swap limit, but not swappiness. */
    private static boolean hasUnifiedGroups(Info engine) {
        return "2".equals(engine.getCGroupVersion());
    }

    /** True if the engine is rootless, in which case it has its own network and mount namespaces. */
    static boolean isRootless(Info engine) {
        return Objects.requireNonNullElse(engine.getSecurityOptions(), List.<String>of()).stream()
                .anyMatch(option -> option.contains("name=rootless"));
    }

    /** True if the engine is in a Docker Swarm, which starts containers that Mure does not track. */
    static boolean hasOwnSwarm(Info engine) {
        return engine.getSwarm() != null && engine.getSwarm().getLocalNodeState() != null
                && engine.getSwarm().getLocalNodeState() != LocalNodeState.INACTIVE;
    }

    /** Returns the engine's node id in a Docker Swarm; empty if it is in none. */
    static String swarmNodeId(Info engine) {
        return engine.getSwarm() == null ? "" : Objects.requireNonNullElse(engine.getSwarm().getNodeID(), "");
    }

    static List<Label> labels(Info engine) {
        return Stream.of(Objects.requireNonNullElse(engine.getLabels(), new String[0]))
                .map(label -> label.split("=", 2))
                .map(pair -> Label.newBuilder().setKey(pair[0]).setValue(pair.length > 1 ? pair[1] : "").build())
                .sorted(Comparator.comparing(Label::getKey))
                .toList();
    }

    /** Returns the engine's {@code node-generic-resources}, for which the Docker library has no accessor. */
    static List<GenericResource> resources(Info engine) {
        List<GenericResource> found = new ArrayList<>();
        if (engine.getRawValues().get("GenericResources") instanceof List<?> all) {
            for (Object one : all) {
                if (one instanceof Map<?, ?> resource) {
                    resource.values().stream().filter(Map.class::isInstance).map(Map.class::cast)
                            .forEach(spec -> found.add(DeclaredResources.of(String.valueOf(spec.get("Kind")),
                                    String.valueOf(spec.get("Value")))));
                }
            }
        }
        return found;
    }

    private static List<String> with(boolean lacking, String field, List<String> others) {
        return lacking ? Stream.concat(others.stream(), Stream.of(field)).toList() : others;
    }
}
