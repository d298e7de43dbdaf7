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
 * A published port of a service, whichever way. Users have one list of them, as with Docker; a spec has two, since only what is opened on a
 * task's own node makes another task of it.
 *
 * @param everywhere on every node, which is Docker's mode {@code ingress}; else on the task's, mode {@code host}
 * @param published 0 for any
 * @param onlyAt as in {@link IngressPort}
 * @param clientAddressKept as in {@link IngressPort}
 */
public record PortEntry(boolean everywhere, PortConfig.Protocol protocol, int target, int published, String onlyAt,
        boolean clientAddressKept) {

    /** All of a spec. */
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

    /** Makes them the ports of a spec. */
    public static void write(ServiceSpec.Builder spec, List<PortEntry> ports) {
        spec.getTaskBuilder().clearPorts();
        EndpointSpec.Builder endpoint = spec.getEndpoint().toBuilder().clearPorts();
        for (PortEntry port : ports) {
            if (port.everywhere) {
                endpoint.addPorts(port.onEveryNode());
            } else {
                spec.getTaskBuilder().addPorts(port.onTaskNodes());
            }
        }
        if (endpoint.getPortsCount() > 0 || spec.hasEndpoint()) {
            spec.setEndpoint(endpoint);
        }
    }

    /** The same port, opened there. */
    public PortEntry withMode(boolean onEveryNode) {
        return new PortEntry(onEveryNode, protocol, target, published, onlyAt, clientAddressKept);
    }

    /** Docker's word for where it is open. */
    public String mode() {
        return everywhere ? "ingress" : "host";
    }

    /** As Docker's JSON has it. */
    TemplateObject document() {
        return everywhere ? SpecDocument.of(onEveryNode()).put("PublishMode", mode()) : SpecDocument.of(onTaskNodes());
    }

    private IngressPort onEveryNode() {
        return IngressPort.newBuilder().setProtocol(protocol).setTargetPort(target).setPublishedPort(published)
                .setOnlyAt(onlyAt).setClientAddressKept(clientAddressKept).build();
    }

    private PortConfig onTaskNodes() {
        return PortConfig.newBuilder().setProtocol(protocol).setTargetPort(target).setPublishedPort(published)
                .setMode(PortConfig.PublishMode.HOST).build();
    }
}
