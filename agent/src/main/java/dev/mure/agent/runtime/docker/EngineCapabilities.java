package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.DeclaredResources;
import dev.mure.agent.runtime.SpecSupport;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.DaemonInfo;
import dev.mure.v1.DeviceInventory;
import dev.mure.v1.GenericResource;
import dev.mure.v1.Label;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Derives an engine's capabilities on its kernel from its {@code /info} response. */
final class EngineCapabilities {

    private EngineCapabilities() {}

    /**
     * Returns the spec fields that the engine supports; a flag that the engine omits counts as supported. Without CFS
     * quotas an engine rejects a container with a CPU limit, whereas it ignores an unsupported memory limit.
     */
    static SpecSupport of(DaemonInfo info, Optional<ApiVersion> version) {
        SpecSupport base = SpecSupport.honouring(ContainerCreateRequest.SUPPORTED_FIELDS);
        List<String> unsupported =
                Stream.concat(base.unsupported().stream(), EngineMounts.unsupported(version).stream()).toList();
        return new SpecSupport(
                addIf(info.json().isFalse("CpuCfsQuota"), "resources.limits.nano_cpus", unsupported),
                addIf(usesCgroupV2(info), "resources.memory_swappiness",
                        addIf(info.json().isFalse("MemoryLimit"), "resources.limits.memory_bytes",
                                base.ignored())));
    }

    /** cgroup v2 supports a swap limit, but not swappiness. */
    private static boolean usesCgroupV2(DaemonInfo info) {
        return info.json().string("CgroupVersion").equals("2");
    }

    static List<Label> labels(DaemonInfo info) {
        return info.json().strings("Labels").stream()
                .map(label -> label.split("=", 2))
                .map(pair -> Label.newBuilder().setKey(pair[0]).setValue(pair.length > 1 ? pair[1] : "").build())
                .sorted(Comparator.comparing(Label::getKey))
                .toList();
    }

    /** Returns the engine's {@code node-generic-resources}. */
    static List<GenericResource> resources(DaemonInfo info) {
        return info.json().objects("GenericResources").stream()
                .flatMap(resource -> resource.names().stream().map(resource::object)).filter(spec -> spec.has("Kind"))
                .map(spec -> DeclaredResources.of(spec.string("Kind"), spec.string("Value"))).toList();
    }

    /** Returns the engine's OCI runtimes, and the CDI devices that it lists since API 1.50. */
    static DeviceInventory.Builder devices(DaemonInfo info) {
        return DeviceInventory.newBuilder()
                .addAllRuntimes(info.json().object("Runtimes").names().stream().sorted().toList())
                .addAllDevices(info.json().objects("DiscoveredDevices").stream().map(device -> device.string("ID"))
                        .sorted().toList());
    }

    private static List<String> addIf(boolean condition, String field, List<String> fields) {
        return condition ? Stream.concat(fields.stream(), Stream.of(field)).toList() : fields;
    }
}
