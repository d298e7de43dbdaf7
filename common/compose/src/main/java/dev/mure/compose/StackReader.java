package dev.mure.compose;

import com.google.protobuf.ByteString;
import dev.mure.spec.SpecProblem;
import dev.mure.spec.StackValidation;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Builds the spec of a stack from the merged document, and validates it with the managers' rules.
 *
 * @param errors holds the errors from reading the files, and collects all further errors
 */
record StackReader(StackNamespace namespace, ErrorCollector errors) {
    /**
     * Placeholder that allows validating the other keys of a service whose image is missing or already reported as
     * invalid.
     */
    private static final String ANY_IMAGE = "image";

    /** Returns the stack without the parts that have errors. */
    StackSpec read(Function<YamlValue, ByteString> contents) {
        // An earlier error, such as a misspelled key, may be the cause of a missing image.
        boolean complete = errors.isEmpty();
        YamlValue services = namespace.document().get("services");
        Stream.of("networks", "volumes", "secrets", "configs").forEach(namespace::warnOfExternals);
        Set<String> awaited = ServiceDependencies.awaited(services);
        StackSpec.Builder stack = StackSpec.newBuilder().setName(namespace.stack());
        services.entries().forEach((key, service) -> errors.run(() -> {
            boolean hasImage = !service.get("image").text().isEmpty();
            if (!hasImage && complete) {
                errors.add(ServiceReader.noImage(service));
            }
            stack.addServices(StackService.newBuilder()
                    .setSpec(new ServiceReader(hasImage ? service : service.with("image", ANY_IMAGE), namespace, errors)
                            .read(key, awaited.contains(key)))
                    .addAllDependsOn(ServiceDependencies.of(service, namespace)));
        }));
        return stack.addAllNetworks(NetworkKeys.own(stack.getServicesList(), namespace, errors))
                .addAllSecrets(SecretAndConfigKeys.own(SecretAndConfigKeys.SECRETS, namespace, contents, errors))
                .addAllConfigs(SecretAndConfigKeys.own(SecretAndConfigKeys.CONFIGS, namespace, contents, errors))
                .build();
    }

    /** Adds the errors and warnings that managers would report, each at the location of its key. */
    void check(StackSpec stack) {
        errors.attempt(() -> new ProblemLocator(namespace)).ifPresent(places -> {
            List<SpecProblem> all = StackValidation.problems(stack, SpecProblem.Syntax.COMPOSE);
            boolean refused = all.stream().anyMatch(SpecProblem::isError);
            // Skip warnings if there are errors: each lookup scans a list, and the lists of a rejected file may be
            // arbitrarily long.
            for (SpecProblem problem : all.stream().filter(one -> one.isError() == refused).distinct().toList()) {
                SourceLocation place = places.of(problem.location());
                String text = place.equals(SourceLocation.NONE) ? problem.message() : ProblemLocator.text(problem);
                if (problem.isError()) {
                    errors.add(place.fault(text));
                } else {
                    namespace.warnings().add(place, text);
                }
            }
        });
    }
}
