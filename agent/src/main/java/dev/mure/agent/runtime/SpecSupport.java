package dev.mure.agent.runtime;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import dev.mure.features.FeatureLevel;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.FeatureOptions;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The fields of a task spec that a runtime does not implement, named like {@code container.read_only}.
 *
 * @param unsupported the fields that the runtime rejects
 * @param ignored the fields that the runtime ignores
 */
public record SpecSupport(List<String> unsupported, List<String> ignored) {

    private static final String LOG_DRIVER = "log_driver";
    /** Fields that the scheduler implements. */
    private static final Set<String> SCHEDULER_FIELDS = Set.of("resources.limits.generic_resources");

    /**
     * Returns the support of a runtime that implements the given fields. Other fields are rejected if they were added
     * after the first release. Those of the first release are still ignored, because running services would otherwise
     * fail.
     */
    public static SpecSupport honouring(Set<String> fields) {
        Map<String, FieldDescriptor> unimplemented = new TreeMap<>();
        ContainerSpec.getDescriptor().getFields()
                .forEach(field -> unimplemented.put("container." + field.getName(), field));
        ResourceAmounts.getDescriptor().getFields()
                .forEach(field -> unimplemented.put("resources.limits." + field.getName(), field));
        Resources.getDescriptor().getFields().stream().filter(field -> field.getJavaType() != JavaType.MESSAGE)
                .forEach(field -> unimplemented.put("resources." + field.getName(), field));
        unimplemented.put(LOG_DRIVER, TaskSpec.getDescriptor().findFieldByName(LOG_DRIVER));
        unimplemented.keySet().removeAll(SCHEDULER_FIELDS);
        unimplemented.keySet().removeAll(fields);
        Map<Boolean, List<String>> byIsNew = unimplemented.entrySet().stream().collect(Collectors.partitioningBy(
                entry -> isNew(entry.getValue()), Collectors.mapping(Map.Entry::getKey, Collectors.toList())));
        return new SpecSupport(byIsNew.getOrDefault(true, List.of()), byIsNew.getOrDefault(false, List.of()));
    }

    /** Returns a copy in which the given fields are unsupported too. */
    public SpecSupport without(String... fields) {
        return new SpecSupport(Stream.concat(unsupported.stream(), Stream.of(fields)).distinct().sorted().toList(),
                ignored);
    }

    private static boolean isNew(FieldDescriptor field) {
        return field.getOptions().getExtension(FeatureOptions.sinceLevel) > FeatureLevel.FIRST;
    }
}
