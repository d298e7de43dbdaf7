package dev.mure.compose;

import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.spec.BuiltInNetworks;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.ServiceSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Turns {@code container_name} and {@code links} into network aliases. Unlike a link, an alias is visible to the whole
 * network, so a name that would resolve to two services is skipped with a warning.
 */
final class ServiceAliases {
    /** A name in the network with this full name. Names are resolved ignoring case. */
    private record NetworkName(String network, String name) {
        NetworkName {
            name = name.toLowerCase(Locale.ROOT);
        }
    }

    /**
     * A request for an alias.
     *
     * @param service the key of the service that the name should resolve to
     */
    private record Claim(String service, String alias, YamlValue source) {}

    private final Map<String, ServiceSpec.Builder> specs;
    private final WarningCollector warnings;
    private final Map<NetworkName, List<Claim>> claims = new LinkedHashMap<>();
    /** The keys of the services that have or claim each name. */
    private final Map<NetworkName, Set<String>> owners = new HashMap<>();

    private ServiceAliases(Map<String, ServiceSpec.Builder> specs, WarningCollector warnings) {
        this.specs = specs;
        this.warnings = warnings;
    }

    /**
     * Adds the aliases to the specs.
     *
     * @param specs the specs by their keys in {@code services}
     */
    static void addTo(Map<String, ServiceSpec.Builder> specs, YamlValue services, WarningCollector warnings) {
        ServiceAliases aliases = new ServiceAliases(specs, warnings);
        for (String key : specs.keySet()) {
            aliases.recordExistingNames(key);
            aliases.claimContainerName(key, services.get(key).get("container_name"));
            services.get(key).get("links").items().forEach(link -> aliases.claimLink(key, link));
        }
        aliases.claims.forEach((name, requests) -> requests.forEach(claim -> aliases.grant(name, claim)));
    }

    private void recordExistingNames(String service) {
        for (NetworkAttachment network : spec(service).getTask().getNetworksList()) {
            addOwner(new NetworkName(network.getTarget(), spec(service).getName()), service);
            network.getAliasesList().forEach(alias -> addOwner(new NetworkName(network.getTarget(), alias), service));
        }
    }

    private void claimContainerName(String service, YamlValue name) {
        if (!name.text().isEmpty()) {
            networksOf(service).forEach(network -> claim(network, new Claim(service, name.text(), name)));
        }
    }

    /** Handles {@code SERVICE} or {@code SERVICE:ALIAS}. */
    private void claimLink(String linking, YamlValue link) {
        String[] parts = link.text().split(":", 2);
        String target = parts[0];
        if (!specs.containsKey(target)) {
            warnings.addNoEffect(link, "there is no active service " + InputQuoting.quote(target));
            return;
        }
        List<String> shared = networksOf(target).stream().filter(networksOf(linking)::contains).toList();
        if (shared.isEmpty()) {
            warnings.addNoEffect(link, "the two services share no network: add one to both");
        } else if (parts.length == 2 && !parts[1].isEmpty()) {
            shared.forEach(network -> claim(network, new Claim(target, parts[1], link)));
        }
    }

    private void claim(String network, Claim claim) {
        NetworkName name = new NetworkName(network, claim.alias());
        claims.computeIfAbsent(name, _ -> new ArrayList<>()).add(claim);
        addOwner(name, claim.service());
    }

    private void addOwner(NetworkName name, String service) {
        owners.computeIfAbsent(name, _ -> new TreeSet<>()).add(service);
    }

    private void grant(NetworkName name, Claim claim) {
        ServiceSpec.Builder spec = spec(claim.service());
        if (spec.getName().equalsIgnoreCase(claim.alias())) {
            return;
        }
        Optional<String> other =
                owners.getOrDefault(name, Set.of()).stream().filter(key -> !key.equals(claim.service())).findFirst();
        if (other.isPresent()) {
            warnings.addNoEffect(claim.source(), InputQuoting.quote(claim.alias()) + " also names the service "
                    + other.get() + " in the same network: use the name " + claim.service());
            return;
        }
        for (NetworkAttachment.Builder network : spec.getTaskBuilder().getNetworksBuilderList()) {
            if (network.getTarget().equals(name.network())
                    && network.getAliasesList().stream().noneMatch(claim.alias()::equalsIgnoreCase)) {
                network.addAliases(claim.alias());
            }
        }
    }

    private List<String> networksOf(String service) {
        return spec(service).getTask().getNetworksList().stream().map(NetworkAttachment::getTarget)
                .filter(network -> !BuiltInNetworks.contains(network)).toList();
    }

    private ServiceSpec.Builder spec(String service) {
        return Objects.requireNonNull(specs.get(service));
    }
}
