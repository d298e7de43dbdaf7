package dev.mure.docker;

import dev.mure.features.ProtoTime;
import dev.mure.node.template.TemplateObject;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.NetworkView;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Builds Docker's JSON for a service's endpoint: both the requested spec and the actual state. */
public final class EndpointDocument {
    private EndpointDocument() {}

    public static TemplateObject of(ServiceView service, List<NetworkView> networks) {
        ServiceSpec spec = service.getSpec();
        TemplateObject document = new TemplateObject().put("Spec", endpointSpec(spec));
        putUnlessEmpty(document, "Ports", ports(spec));
        List<Object> addresses = new ArrayList<>();
        virtualIps(service.getId(), networks).forEach((network, address) -> addresses
                .add(new TemplateObject().put("NetworkID", network).put("Addr", address)));
        putUnlessEmpty(document, "VirtualIPs", addresses);
        return document;
    }

    /** Returns a service's virtual IPs in CIDR notation, keyed by network id. */
    public static Map<String, String> virtualIps(String serviceId, List<NetworkView> networks) {
        Map<String, String> addresses = new TreeMap<>();
        for (NetworkView view : networks) {
            String subnet = view.getNetwork().getNetwork().getSubnet();
            view.getServicesList().stream()
                    .filter(service -> service.getId().equals(serviceId) && !service.getVirtualIp().isEmpty())
                    .forEach(service -> addresses.put(view.getNetwork().getId(),
                            service.getVirtualIp() + subnet.substring(subnet.indexOf('/'))));
        }
        return addresses;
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
