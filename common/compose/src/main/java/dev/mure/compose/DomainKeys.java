package dev.mure.compose;

import dev.mure.compose.yaml.YamlValue;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.ServiceSpec;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Adds to the generic {@code x-mure} notation of domains: their short form, and references to the file's secrets. */
final class DomainKeys {

    /** The path of the list, both in a spec and under {@code x-mure}. */
    static final String FIELD = "endpoint.domains";

    private DomainKeys() {}

    /** Reads an entry that is written as the value of {@code --domain}. */
    static Domain parse(YamlValue entry) {
        try {
            return DomainText.parse(entry.text());
        } catch (IllegalArgumentException e) {
            throw entry.invalidValue(String.valueOf(e.getMessage()));
        }
    }

    /** Replaces the keys of declared secrets with their full names. Other names refer to secrets of the cluster. */
    static ServiceSpec resolveSecrets(ServiceSpec spec, StackNamespace namespace) {
        return mapSecrets(spec, key -> {
            YamlValue declaration = namespace.document().get(SecretAndConfigKeys.SECRETS).get(key);
            return declaration.isPresent() ? namespace.fullName(key, declaration) : key;
        });
    }

    /** Declares the secrets of the domains, and replaces their names with their keys. */
    static ServiceSpec declareSecrets(ServiceSpec spec, Declarations declarations) {
        return mapSecrets(spec, name -> declarations.reference(SecretAndConfigKeys.SECRETS, name));
    }

    private static ServiceSpec mapSecrets(ServiceSpec spec, UnaryOperator<String> mapper) {
        ServiceSpec.Builder mapped = spec.toBuilder();
        for (int i = 0; i < spec.getEndpoint().getDomainsCount(); i++) {
            Domain.Builder domain = mapped.getEndpointBuilder().getDomainsBuilder(i);
            if (!domain.getCertificate().isEmpty()) {
                domain.setCertificate(mapper.apply(domain.getCertificate()));
            }
            if (!domain.getBasicAuth().isEmpty()) {
                domain.setBasicAuth(mapper.apply(domain.getBasicAuth()));
            }
        }
        return mapped.build();
    }

    static boolean usesSecret(ServiceSpec spec, String name) {
        return spec.getEndpoint().getDomainsList().stream()
                .anyMatch(domain -> domain.getCertificate().equals(name) || domain.getBasicAuth().equals(name));
    }

    /** Finds the last entry with this name and path, as written or normalized, in a list that was read without errors. */
    static Optional<YamlValue> findEntry(YamlValue list, String address) {
        return list.children().stream()
                .filter(entry -> entry.isScalar()
                        ? hasAddress(entry, address)
                        : entry.isMapping() && address.equals(entry.get("name").text() + entry.get("path").text()))
                .reduce((_, later) -> later);
    }

    private static boolean hasAddress(YamlValue entry, String address) {
        // The list of a flag key may have empty entries.
        if (entry.text().isBlank()) {
            return false;
        }
        Domain domain = parse(entry);
        return address.equals(DomainText.address(domain))
                || address.equals(DomainText.address(DomainDefaults.complete(domain)));
    }
}
