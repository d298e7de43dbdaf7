package dev.mure.manager.state.spec;

import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TargetPort;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The targets of a service's ingress ports and domains, as a revision records them. Applying them changes the targets
 * of the ports and domains that both sides have, and adds or removes none.
 */
public final class TargetPorts {

    private final List<TargetPort> entries;
    /** The targets, by their entry without the target. */
    private final Map<TargetPort, Integer> targets = new HashMap<>();

    private TargetPorts(List<TargetPort> entries) {
        this.entries = List.copyOf(entries);
        for (TargetPort entry : entries) {
            targets.put(key(entry), entry.getTarget());
        }
    }

    public static TargetPorts of(Revision revision) {
        return new TargetPorts(revision.getTargetPortsList());
    }

    public static TargetPorts of(EndpointSpec endpoint) {
        List<TargetPort> entries = new ArrayList<>();
        for (IngressPort port : endpoint.getPortsList()) {
            entries.add(key(port).toBuilder().setTarget(port.getTargetPort()).build());
        }
        for (Domain domain : endpoint.getDomainsList()) {
            if (hasTarget(domain)) {
                entries.add(key(domain).toBuilder().setTarget(domain.getTarget()).build());
            }
        }
        return new TargetPorts(entries);
    }

    public List<TargetPort> entries() {
        return entries;
    }

    /** Returns the entries for which the others have a different target. */
    public List<TargetPort> differingFrom(TargetPorts others) {
        return entries.stream()
                .filter(entry -> others.targets.getOrDefault(key(entry), entry.getTarget()) != entry.getTarget())
                .toList();
    }

    public EndpointSpec applyTo(EndpointSpec endpoint) {
        EndpointSpec.Builder changed = endpoint.toBuilder();
        for (IngressPort.Builder port : changed.getPortsBuilderList()) {
            port.setTargetPort(targets.getOrDefault(key(port.build()), port.getTargetPort()));
        }
        return changed.clearDomains().addAllDomains(endpoint.getDomainsList().stream().map(this::applyTo).toList())
                .build();
    }

    public Service applyTo(Service service) {
        return service.hasEndpoint()
                ? service.toBuilder().setEndpoint(applyTo(service.getEndpoint()))
                        .clearLabels().addAllLabels(applyTo(service.getLabelsList())).build()
                : service;
    }

    /** Expects a stored spec, whose domains are normalized. */
    public ServiceSpec applyTo(ServiceSpec spec) {
        return spec.hasEndpoint()
                ? spec.toBuilder().setEndpoint(applyTo(spec.getEndpoint()))
                        .clearLabels().addAllLabels(applyTo(spec.getLabelsList())).build()
                : spec;
    }

    /** A label that declares a domain must follow it, or the next update would find the domain declared twice. */
    private List<Label> applyTo(List<Label> labels) {
        Map<String, Domain> declared = DomainLabels.domains(ServiceSpec.newBuilder().addAllLabels(labels));
        List<Label> changed = new ArrayList<>();
        for (Label label : labels) {
            Domain domain = declared.get(label.getKey());
            changed.add(domain == null || applyTo(domain).equals(domain)
                    ? label
                    : label.toBuilder().setValue(DomainText.format(applyTo(domain))).build());
        }
        return changed;
    }

    private Domain applyTo(Domain domain) {
        return hasTarget(domain)
                ? domain.toBuilder().setTarget(targets.getOrDefault(key(domain), domain.getTarget())).build()
                : domain;
    }

    private static boolean hasTarget(Domain domain) {
        return domain.getRedirect().isEmpty();
    }

    private static TargetPort key(TargetPort entry) {
        return TargetPort.newBuilder().setDomain(entry.getDomain()).setPublishedPort(entry.getPublishedPort())
                .setUdp(entry.getUdp()).build();
    }

    private static TargetPort key(IngressPort port) {
        return TargetPort.newBuilder().setPublishedPort(port.getPublishedPort())
                .setUdp(port.getProtocol() == PortConfig.Protocol.UDP).build();
    }

    private static TargetPort key(Domain domain) {
        return TargetPort.newBuilder().setDomain(DomainText.address(domain)).build();
    }
}
