package dev.mure.manager.api.docker;

import dev.mure.docker.NetworkDocument;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.template.TemplateObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Task;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Emulates Swarm's ingress network for services that publish a port and are in no network. Prometheus builds its
 * targets from an address and the published port, and finds nothing without an address. A node's address is shown,
 * because the port is open there. The network is not listed, so that proxies don't try the target port at that address.
 *
 * @param byNode the addresses, in CIDR notation, of the nodes that serve published ports
 */
record IngressAddresses(SortedMap<String, String> byNode) {

    private static final String NETWORK = "ingress";

    /** Lists the nodes only if one of the services needs them. */
    static IngressAddresses of(DockerRequest request, Collection<ServiceView> services) throws DockerApiException {
        SortedMap<String, String> byNode = new TreeMap<>();
        if (services.stream().anyMatch(IngressAddresses::publishesWithoutNetwork)) {
            for (NodeView view : NodeEndpoints.listAll(request)) {
                Node node = view.getNode();
                if (TaskStates.isProxying(node)) {
                    cidr(NodeEndpoints.address(node)).ifPresent(address -> byNode.put(node.getId(), address));
                }
            }
        }
        return new IngressAddresses(byNode);
    }

    private static boolean publishesWithoutNetwork(ServiceView service) {
        return service.getSpec().getEndpoint().getPortsCount() > 0
                && service.getSpec().getTask().getNetworksCount() == 0;
    }

    /** Returns empty for a host name, because clients fail on the whole response if one address does not parse. */
    private static Optional<String> cidr(String host) {
        try {
            InetAddress address = InetAddress.ofLiteral(host);
            return Optional.of(address.getHostAddress() + (address instanceof Inet4Address ? "/32" : "/128"))
                    .filter(text -> !text.contains("%"));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Returns the address shown as the virtual IP: the first node's, so that all managers return the same one. */
    Optional<Map<String, String>> virtualIps(ServiceView service) {
        return publishesWithoutNetwork(service)
                ? byNode.values().stream().findFirst().map(address -> Map.of(NETWORK, address))
                : Optional.empty();
    }

    /** True if the task gets an address, provided that its service publishes a port. */
    static boolean mayAddress(Task task) {
        return !task.getNodeId().isEmpty() && task.getAddressesCount() == 0 && !TaskStates.isTerminal(task);
    }

    TemplateObject addTo(TemplateObject document, Task task, ServiceView service) {
        String address = byNode.get(task.getNodeId());
        if (address == null || !publishesWithoutNetwork(service) || !mayAddress(task)) {
            return document;
        }
        TemplateObject network = new TemplateObject().put("ID", NETWORK).put("Spec", new TemplateObject()
                .put("Name", NETWORK)
                .put("Ingress", true)
                .put("Scope", NetworkDocument.SCOPE));
        return document.put("NetworksAttachments",
                List.of(new TemplateObject().put("Network", network).put("Addresses", List.of(address))));
    }
}
