package dev.mure.docker;

import dev.mure.features.ProtoTime;
import dev.mure.node.template.TemplateObject;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.ServiceSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Builds Docker's JSON for a service's endpoint: both the requested spec and the actual state. */
public final class EndpointDocument {
    private EndpointDocument() {}

    static TemplateObject of(ServiceSpec spec, Map<String, String> virtualIps) {
        TemplateObject document = new TemplateObject().put("Spec", endpointSpec(spec));
        putUnlessEmpty(document, "Ports", ports(spec));
        return withVirtualIps(document, virtualIps);
    }

    /** Adds a service's addresses, which are keyed by network id. */
    public static TemplateObject withVirtualIps(TemplateObject endpoint, Map<String, String> virtualIps) {
        List<Object> addresses = new ArrayList<>();
        virtualIps.forEach((network, address) -> addresses
                .add(new TemplateObject().put("NetworkID", network).put("Addr", address)));
        putUnlessEmpty(endpoint, "VirtualIPs", addresses);
        return endpoint;
    }

    /** Returns the endpoint as requested: Docker's {@code EndpointSpec}. */
    public static TemplateObject endpointSpec(ServiceSpec spec) {
        TemplateObject document = new TemplateObject().put("Mode", mode(spec));
        putUnlessEmpty(document, "Ports", ports(spec));
        if (spec.getEndpoint().hasShutdownDelay()) {
            document.put("ShutdownDelay", ProtoTime.toNanos(spec.getEndpoint().getShutdownDelay()));
        }
        if (spec.getEndpoint().hasDrainPeriod()) {
            document.put("DrainPeriod", ProtoTime.toNanos(spec.getEndpoint().getDrainPeriod()));
        }
        putUnlessEmpty(document, "Domains",
                spec.getEndpoint().getDomainsList().stream().<Object>map(SpecDocument::of).toList());
        return document;
    }

    /** Returns Docker's name for the endpoint mode, which determines what the service name resolves to. */
    public static String mode(ServiceSpec spec) {
        return spec.getEndpoint().getMode() == EndpointSpec.Mode.DNSRR ? "dnsrr" : "vip";
    }

    private static List<Object> ports(ServiceSpec spec) {
        List<Object> documents = new ArrayList<>();
        PortEntry.of(spec).forEach(port -> documents.add(port.toDocument()));
        return documents;
    }

    private static void putUnlessEmpty(TemplateObject document, String name, List<Object> list) {
        if (list.isEmpty()) {
            document.putOmitted(name, null);
        } else {
            document.put(name, list);
        }
    }
}
