package dev.mure.spec;

import dev.mure.node.template.TaskTemplate;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.VolumeOptions;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds and replaces the values of a spec that may contain Go templates: environment variables, the host name and
 * mounts.
 */
public final class SpecTemplates {

    private SpecTemplates() {}

    /** Converts labels to the map that templates read. */
    public static Map<String, String> toLabelMap(List<Label> labels) {
        return labels.stream().collect(Collectors.toMap(Label::getKey, Label::getValue, (first, _) -> first));
    }

    /** Returns every value that may hold a template. */
    public static Stream<String> values(ContainerSpec container) {
        return Stream.of(Stream.of(container.getHostname()), container.getEnvList().stream(),
                container.getMountsList().stream().flatMap(SpecTemplates::values)).flatMap(Function.identity());
    }

    /** Returns every value of a mount that may hold a template. */
    public static Stream<String> values(Mount mount) {
        VolumeOptions options = mount.getVolumeOptions();
        return Stream.concat(Stream.of(mount.getSource(), mount.getTarget()),
                Stream.concat(options.getLabelsList().stream(), options.getDriverConfig().getOptionsList().stream())
                        .map(Label::getValue));
    }

    /** Returns the spec with the mapper applied to every value that may contain a template. */
    public static TaskSpec mapValues(TaskSpec spec, UnaryOperator<String> mapper) {
        if (values(spec.getContainer()).noneMatch(TaskTemplate::isTemplated)) {
            return spec;
        }
        ContainerSpec.Builder container = spec.getContainer().toBuilder();
        container.setHostname(mapper.apply(container.getHostname()));
        for (int i = 0; i < container.getEnvCount(); i++) {
            String variable = container.getEnv(i);
            int valueStart = variable.indexOf('=') + 1;
            container.setEnv(i, variable.substring(0, valueStart) + mapper.apply(variable.substring(valueStart)));
        }
        container.getMountsBuilderList().forEach(mount -> mapMount(mount, mapper));
        return spec.toBuilder().setContainer(container).build();
    }

    private static void mapMount(Mount.Builder mount, UnaryOperator<String> mapper) {
        mount.setSource(mapper.apply(mount.getSource())).setTarget(mapper.apply(mount.getTarget()));
        if (mount.hasVolumeOptions()) {
            VolumeOptions.Builder options = mount.getVolumeOptionsBuilder();
            options.getLabelsBuilderList().forEach(label -> label.setValue(mapper.apply(label.getValue())));
            if (options.hasDriverConfig()) {
                options.getDriverConfigBuilder().getOptionsBuilderList()
                        .forEach(option -> option.setValue(mapper.apply(option.getValue())));
            }
        }
    }
}
