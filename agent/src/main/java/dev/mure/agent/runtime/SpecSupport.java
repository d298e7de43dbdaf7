package dev.mure.agent.runtime;

import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import dev.mure.features.RuntimeOptions;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The fields of a task spec that a runtime does not implement, named like {@code container.read_only}.
 *
 * @param unsupported the fields that the runtime rejects
 * @param ignored the fields that the runtime ignores
 */
public record SpecSupport(List<String> unsupported, List<String> ignored) {

    /** Fields that the scheduler implements. */
    private static final Set<String> SCHEDULER_FIELDS = Set.of("resources.limits.generic_resources");

    /**
     * Returns the support of a runtime that implements the given fields. Other fields are rejected unless they are
     * {@linkplain RuntimeOptions#IGNORABLE ignorable}.
     */
    public static SpecSupport honouring(Set<String> fields) {
        Set<String> unimplemented = new TreeSet<>();
        ContainerSpec.getDescriptor().getFields().forEach(field -> unimplemented.add("container." + field.getName()));
        ResourceAmounts.getDescriptor().getFields()
                .forEach(field -> unimplemented.add("resources.limits." + field.getName()));
        Resources.getDescriptor().getFields().stream().filter(field -> field.getJavaType() != JavaType.MESSAGE)
                .forEach(field -> unimplemented.add("resources." + field.getName()));
        unimplemented.add("log_driver");
        unimplemented.removeAll(SCHEDULER_FIELDS);
        unimplemented.removeAll(fields);
        return new SpecSupport(
                unimplemented.stream().filter(field -> !RuntimeOptions.IGNORABLE.contains(field)).toList(),
                unimplemented.stream().filter(RuntimeOptions.IGNORABLE::contains).toList());
    }

    /** Returns a copy in which the given fields are unsupported too. */
    public SpecSupport without(String... fields) {
        return new SpecSupport(Stream.concat(unsupported.stream(), Stream.of(fields)).distinct().sorted().toList(),
                ignored);
    }
}
