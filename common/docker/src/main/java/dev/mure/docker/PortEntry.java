package dev.mure.docker;

import dev.mure.node.template.TemplateObject;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceSpecOrBuilder;
import java.util.ArrayList;
import java.util.List;

/**
 * A published port of a service, in either publish mode. As in Docker, users see a single list. A spec has two lists,
 * because only changing a host-mode port changes the task spec.
 *
 * @param ingress true if published on every node (Docker's mode {@code ingress}); false if only on the task's node
 *     (mode {@code host})
 * @param published the published port; 0 for any
 * @param onlyAt as in {@link IngressPort}
 * @param clientAddressKept as in {@link IngressPort}
 */
public record PortEntry(boolean ingress, PortConfig.Protocol protocol, int target, int published, String onlyAt,
        boolean clientAddressKept) {

    /** Returns all ports of a spec. */
    public static List<PortEntry> of(ServiceSpecOrBuilder spec) {
        List<PortEntry> ports = new ArrayList<>();
        for (IngressPort port : spec.getEndpoint().getPortsList()) {
            ports.add(new PortEntry(true, port.getProtocol(), port.getTargetPort(), port.getPublishedPort(),
                    port.getOnlyAt(), port.getClientAddressKept()));
        }
        for (PortConfig port : spec.getTask().getPortsList()) {
            ports.add(new PortEntry(false, port.getProtocol(), port.getTargetPort(), port.getPublishedPort(), "",
                    false));
        }
        return ports;
    }

    /** Replaces the ports of a spec. */
    public static void write(ServiceSpec.Builder spec, List<PortEntry> ports) {
        spec.getTaskBuilder().clearPorts();
        EndpointSpec.Builder endpoint = spec.getEndpoint().toBuilder().clearPorts();
        for (PortEntry port : ports) {
            if (port.ingress) {
                endpoint.addPorts(port.toIngressPort());
            } else {
                spec.getTaskBuilder().addPorts(port.toHostPort());
            }
        }
        if (endpoint.getPortsCount() > 0 || spec.hasEndpoint()) {
            spec.setEndpoint(endpoint);
        }
    }

    /** Returns the same port with the given publish mode. */
    public PortEntry withMode(boolean ingressMode) {
        return new PortEntry(ingressMode, protocol, target, published, onlyAt, clientAddressKept);
    }

    /** Returns Docker's name for the publish mode. */
    public String mode() {
        return ingress ? "ingress" : "host";
    }

    /** Returns the port in Docker's JSON format. */
    TemplateObject toDocument() {
        return ingress ? SpecDocument.of(toIngressPort()).put("PublishMode", mode()) : SpecDocument.of(toHostPort());
    }

    private IngressPort toIngressPort() {
        return IngressPort.newBuilder().setProtocol(protocol).setTargetPort(target).setPublishedPort(published)
                .setOnlyAt(onlyAt).setClientAddressKept(clientAddressKept).build();
    }

    private PortConfig toHostPort() {
        return PortConfig.newBuilder().setProtocol(protocol).setTargetPort(target).setPublishedPort(published)
                .setMode(PortConfig.PublishMode.HOST).build();
    }
}
