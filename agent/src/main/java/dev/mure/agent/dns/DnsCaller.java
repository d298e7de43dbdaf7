package dev.mure.agent.dns;

import dev.mure.v1.Assignment;
import dev.mure.v1.AttachedContainer;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * A task or a standalone container that sends queries.
 *
 * @param service empty if the caller is no known task
 * @param task the default instance if the caller is no known task
 * @param stack empty if the caller belongs to no stack
 * @param localGateway true if the caller has external connectivity through a network that is not the cluster's
 */
record DnsCaller(List<NetworkZone> networks, String service, RouteTarget task, String stack, boolean localGateway) {

    /** Returns every known task and standalone container, by each of its addresses. */
    static Map<String, DnsCaller> byAddress(List<NetworkZone> networks, Collection<Route> routes,
            Collection<Assignment> localTasks) {
        Map<String, DnsCaller> callers = new HashMap<>();
        for (AttachedContainer container : routes.stream()
                .flatMap(route -> route.getContainers().getContainersList().stream()).toList()) {
            List<NetworkZone> visible = networks.stream().filter(network -> container.getEndpointsList().stream()
                    .anyMatch(endpoint -> endpoint.getNetworkId().equals(network.id()))).toList();
            container.getEndpointsList().forEach(
                    endpoint -> callers.put(endpoint.getAddress(), ofContainer(visible, container.getLocalGateway())));
        }
        BiConsumer<RouteTarget, Route> addTask = (task, route) -> {
            DnsCaller caller = ofTask(networks, route, task);
            task.getAddressesList().forEach(address -> callers.put(address.getAddress(), caller));
        };
        Map<String, Route> routeByServiceId = new HashMap<>();
        for (Route route : routes) {
            Stream.concat(route.getDisconnectedList().stream(), NameClaim.allTasksOf(route))
                    .forEach(task -> addTask.accept(task, route));
            if (!route.getServiceId().isEmpty()) {
                routeByServiceId.put(route.getServiceId(), route);
            }
        }
        localTasks.forEach(task -> addTask.accept(
                RouteTarget.newBuilder().setTaskId(task.getTaskId()).setSlot(task.getSlot())
                        .addAllAddresses(task.getAddressesList()).build(),
                routeByServiceId.getOrDefault(task.getServiceId(), Route.getDefaultInstance())));
        return callers;
    }

    static DnsCaller ofContainer(List<NetworkZone> networks, boolean localGateway) {
        return new DnsCaller(networks, "", RouteTarget.getDefaultInstance(), "", localGateway);
    }

    private static DnsCaller ofTask(List<NetworkZone> allNetworks, Route route, RouteTarget task) {
        List<NetworkZone> visible = allNetworks.stream().filter(network -> task.getAddressesList().stream()
                .anyMatch(address -> address.getNetworkId().equals(network.id()))).toList();
        return new DnsCaller(visible, route.getServiceName(), task, route.getStack(), false);
    }

    /** Returns the caller as it looks up {@code NAME.NETWORK}, which may mean the service of another stack. */
    DnsCaller in(NetworkZone network, String name) {
        List<String> owners = ServiceDnsName.parse(name).stream()
                .flatMap(query -> network.servicesNamed(query.service()).stream())
                .map(member -> member.route().getStack()).toList();
        return new DnsCaller(List.of(network), service, task, owners.isEmpty() || owners.contains(stack) ? stack : "",
                localGateway);
    }

    boolean hasAddress(String address) {
        return task.getAddressesList().stream().map(NetworkAddress::getAddress).anyMatch(address::equals);
    }

    /** True if the caller may reach nothing outside its networks. */
    boolean isConfined() {
        return !localGateway && networks.stream().allMatch(NetworkZone::internal);
    }
}
