package dev.mure.compose;

import dev.mure.compose.yaml.YamlValue;
import dev.mure.v1.StackSpec;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Leaves out the secrets and configs that only services of inactive profiles use, whose files need not exist. */
final class InactiveFiles {
    private InactiveFiles() {}

    /**
     * Returns the document without their declarations.
     *
     * @param active has only the active services
     * @param stack the result of reading it
     */
    static YamlValue remove(StackNamespace active, StackSpec stack, Collection<YamlValue> allServices) {
        YamlValue document = active.document();
        for (String section : List.of(SecretAndConfigKeys.SECRETS, SecretAndConfigKeys.CONFIGS)) {
            Set<String> keys = references(section, allServices);
            keys.removeAll(references(section, document.get("services").children()));
            YamlValue declarations = document.get(section);
            Set<YamlValue> unused = keys.stream()
                    .filter(key -> !section.equals(SecretAndConfigKeys.SECRETS)
                            || !isUsedByCluster(stack, active.fullName(key, declarations.get(key))))
                    .map(declarations::get).collect(Collectors.toSet());
            document = document.withUnlessEmpty(section, declarations.filter(value -> !unused.contains(value)));
        }
        return document;
    }

    private static Set<String> references(String section, Collection<YamlValue> services) {
        return services.stream().flatMap(service -> Stream.of(service, service.get(BuildKeys.BUILD)))
                .filter(YamlValue::isMapping)
                .flatMap(owner -> owner.get(section).children().stream()).filter(YamlValue::isMapping)
                .map(file -> file.get("source").text()).collect(Collectors.toCollection(HashSet::new));
    }

    private static boolean isUsedByCluster(StackSpec stack, String secret) {
        return stack.getServicesList().stream().anyMatch(service -> DomainKeys.usesSecret(service.getSpec(), secret))
                || stack.getVolumesList().stream()
                        .flatMap(volume -> volume.getBackupPolicy().getDestinationsList().stream())
                        .anyMatch(destination -> destination.getCredentialsSecret().equals(secret)
                                || destination.getPasswordSecret().equals(secret));
    }
}
