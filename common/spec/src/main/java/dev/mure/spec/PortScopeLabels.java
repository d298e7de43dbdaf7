package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quoted;

import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Labels that say where a published port is open, for clients that can't: those of Docker drop an address before they send it. */
public final class PortScopeLabels {

    /** The published port follows. */
    private static final String PREFIX = "mure.only-at.";

    private PortScopeLabels() {}

    /** The ports of a service, with what its labels say. A port that names a place itself keeps it. */
    static List<IngressPort> apply(ServiceSpec spec) {
        Map<String, String> places = places(spec);
        return spec.getEndpoint().getPortsList().stream()
                .map(port -> port.getOnlyAt().isEmpty()
                        ? port.toBuilder().setOnlyAt(places.getOrDefault(PREFIX + port.getPublishedPort(), "")).build()
                        : port)
                .toList();
    }

    /** The spec as if its ports had nothing from its labels, so that other labels can say something else. */
    public static ServiceSpec without(ServiceSpec spec) {
        Map<String, String> places = places(spec);
        if (places.isEmpty()) {
            return spec;
        }
        ServiceSpec.Builder without = spec.toBuilder();
        for (IngressPort.Builder port : without.getEndpointBuilder().getPortsBuilderList()) {
            if (port.getOnlyAt().equals(places.get(PREFIX + port.getPublishedPort()))) {
                port.clearOnlyAt();
            }
        }
        return without.build();
    }

    private static Map<String, String> places(ServiceSpec spec) {
        return spec.getLabelsList().stream()
                .filter(label -> label.getKey().startsWith(PREFIX))
                .collect(Collectors.toMap(Label::getKey, Label::getValue, (first, _) -> first));
    }

    /** Nobody is to believe that a port is closed because its number is wrong. */
    static void check(ServiceSpec spec, ProblemCollector check) {
        for (Label label : spec.getLabelsList()) {
            String key = label.getKey();
            check.entry(key).require(!key.startsWith(PREFIX) || spec.getEndpoint().getPortsList().stream()
                    .anyMatch(port -> key.equals(PREFIX + port.getPublishedPort())),
                    quoted(key) + " is for a port that the service does not publish on every node: remove the label");
        }
    }
}
