package dev.mure.compose;

import com.google.protobuf.ByteString;
import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.SourceLocation;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.spec.SpecProblem;
import dev.mure.spec.StackValidation;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackSpec;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Builds the spec of a stack from the merged document, and validates it with the managers' rules.
 *
 * @param flagKeys by top-level section
 * @param errors holds the errors from reading the files, and collects all further errors
 */
record StackReader(StackNamespace namespace, Map<String, FlagKeys> flagKeys, ErrorCollector errors) {
    /**
     * Placeholder that allows validating the other keys of a service whose image is missing or already reported as
     * invalid.
     */
    private static final String PLACEHOLDER_IMAGE = "image";

    /** Returns the stack without its secrets and configs, and without the parts that have errors. */
    StackSpec readServices() {
        // An earlier error, such as a misspelled key, may be the cause of a missing image.
        boolean noEarlierErrors = errors.isEmpty();
        YamlValue services = namespace.document().get("services");
        Stream.of("networks", "volumes", "secrets", "configs").forEach(namespace::warnAboutExternals);
        Set<String> awaited = ServiceDependencies.awaitedToComplete(services);
        StackSpec.Builder stack = StackSpec.newBuilder().setName(namespace.stack());
        Map<String, ServiceSpec.Builder> specs = new LinkedHashMap<>();
        services.entries().forEach((key, service) -> errors.run(() -> {
            if (imageOf(key, service).isEmpty() && noEarlierErrors) {
                errors.add(service.error("has no image: name one with image"));
            }
            String image = imageOf(key, service).orElse(PLACEHOLDER_IMAGE);
            ServiceSpec spec =
                    new ServiceReader(service.with("image", image), namespace, FlagKeys.of(flagKeys, "services"),
                            errors).read(key, awaited.contains(key));
            specs.put(key, stack.addServicesBuilder().setSpec(spec)
                    .addAllDependsOn(ServiceDependencies.of(service, namespace)).getSpecBuilder());
        }));
        errors.run(() -> ServiceAliases.addTo(specs, services, namespace.warnings()));
        return stack.addAllNetworks(NetworkKeys.ownedNetworks(stack.getServicesList(), namespace, errors))
                .addAllVolumes(BackupKeys.read(namespace, FlagKeys.of(flagKeys, BackupKeys.VOLUMES), errors))
                .build();
    }

    /**
     * Adds the secrets and configs to the result of {@link #readServices}.
     *
     * @param contentReader returns the content of a secret or config, given its section and its declaration
     */
    StackSpec withFiles(StackSpec stack, BiFunction<String, YamlValue, ByteString> contentReader) {
        return stack.toBuilder()
                .addAllSecrets(
                        SecretAndConfigKeys.ownedFiles(SecretAndConfigKeys.SECRETS, namespace, contentReader, errors))
                .addAllConfigs(
                        SecretAndConfigKeys.ownedFiles(SecretAndConfigKeys.CONFIGS, namespace, contentReader, errors))
                .build();
    }

    private Optional<String> imageOf(String key, YamlValue service) {
        return service.has(BuildKeys.BUILD)
                ? Optional.of(BuildKeys.imageName(key, service, namespace))
                : Optional.of(service.get("image").text()).filter(image -> !image.isEmpty());
    }

    /** Adds the errors and warnings that managers would report, each at the location of its key. */
    void check(StackSpec stack) {
        errors.attempt(() -> new ProblemLocator(namespace, flagKeys)).ifPresent(locator -> {
            List<SpecProblem> problems = StackValidation.problems(stack, SpecProblem.Syntax.COMPOSE);
            boolean rejected = problems.stream().anyMatch(SpecProblem::isError);
            // Skip warnings if there are errors: each lookup scans a list, and the lists of a rejected file may be
            // arbitrarily long.
            for (SpecProblem problem : problems.stream().filter(candidate -> candidate.isError() == rejected).distinct()
                    .toList()) {
                SourceLocation location = locator.locate(problem.location());
                String text = location.equals(SourceLocation.NONE) ? problem.message() : ProblemLocator.text(problem);
                if (problem.isError()) {
                    errors.add(location.error(text));
                } else {
                    namespace.warnings().add(location, text);
                }
            }
        });
    }
}
