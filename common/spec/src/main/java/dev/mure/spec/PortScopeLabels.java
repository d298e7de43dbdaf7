package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.node.PortScopes;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Labels that restrict a published port to an address or interface. They exist for Docker clients, which drop the
 * address from a port before sending it.
 */
public final class PortScopeLabels {

    /** Followed by the published port number. */
    private static final String PREFIX = "mure.only-at.";

    private PortScopeLabels() {}

    /**
     * Returns the service's ingress ports with the scopes from its labels applied. A port's own scope takes precedence,
     * unless it is open at every IPv4 address.
     */
    static List<IngressPort> apply(ServiceSpec spec) {
        Map<String, String> scopes = scopes(spec);
        return spec.getEndpoint().getPortsList().stream()
                .map(port -> PortScopes.coversIpv4(port.getOnlyAt())
                        ? port.toBuilder()
                                .setOnlyAt(scopes.getOrDefault(PREFIX + port.getPublishedPort(), port.getOnlyAt()))
                                .build()
                        : port)
                .toList();
    }

    /** Returns the spec without the port scopes that came from its labels, so that changed labels can take effect. */
    public static ServiceSpec unapply(ServiceSpec spec) {
        Map<String, String> scopes = scopes(spec);
        if (scopes.isEmpty()) {
            return spec;
        }
        ServiceSpec.Builder builder = spec.toBuilder();
        for (IngressPort.Builder port : builder.getEndpointBuilder().getPortsBuilderList()) {
            if (port.getOnlyAt().equals(scopes.get(PREFIX + port.getPublishedPort()))) {
                port.clearOnlyAt();
            }
        }
        return builder.build();
    }

    private static Map<String, String> scopes(ServiceSpec spec) {
        return spec.getLabelsList().stream()
                .filter(label -> label.getKey().startsWith(PREFIX))
                .collect(Collectors.toMap(Label::getKey, Label::getValue, (first, _) -> first));
    }

    /**
     * Rejects a label for a port that is not published, so that a mistyped number does not leave a port open unnoticed.
     */
    static void check(ServiceSpec spec, ProblemCollector problems) {
        for (Label label : spec.getLabelsList()) {
            String key = label.getKey();
            problems.entry(key).require(!key.startsWith(PREFIX) || spec.getEndpoint().getPortsList().stream()
                    .anyMatch(port -> key.equals(PREFIX + port.getPublishedPort())),
                    quote(key) + " is for a port that the service does not publish on every node: remove the label");
        }
    }
}
