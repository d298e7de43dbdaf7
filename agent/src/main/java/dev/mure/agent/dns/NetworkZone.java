package dev.mure.agent.dns;

import dev.mure.node.AddressRange;
import dev.mure.v1.AttachedContainer;
import dev.mure.v1.ContainerEndpoint;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Route;
import dev.mure.v1.RouteNetwork;
import dev.mure.v1.RouteTarget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The DNS names of one network.
 *
 * @param name in lower case
 * @param services by lower-case name and alias; services may share an alias
 * @param containers addresses of standalone containers by lower-case name and alias
 * @param tasks the tasks that have host names, by those names
 * @param hosts host names by address
 * @param disconnectedHostnames the host names of the tasks on nodes that are down
 */
record NetworkZone(String id, String name, AddressRange range, boolean internal, Map<String, List<Member>> services,
        Map<String, Set<String>> containers, Map<String, List<NamedTask>> tasks, Map<String, String> hosts,
        Set<String> disconnectedHostnames) {

    /** Not every container name is valid in a DNS response. */
    private static final Pattern HOST_NAME = Pattern.compile("(?=.{1,253}$)[\\w-]{1,63}(\\.[\\w-]{1,63})*");

    /** A task with a host name, and its address in this network. */
    record NamedTask(String stack, String address, NameClaim claim) {}

    /** A service in this network. */
    record Member(Route route, RouteNetwork network) {

        Stream<String> addresses(ServiceDnsName query) {
            return switch (query.kind()) {
                case SERVICE -> network.getVirtualIp().isEmpty()
                        ? addresses(route.getTargetsList())
                        : Stream.of(network.getVirtualIp());
                case TASKS -> addresses(route.getTargetsList());
                case SLOT -> addresses(Stream.of(NameClaim.values())
                        .map(claim -> claim.tasksOf(route).stream().filter(query::matches).toList())
                        .filter(tasks -> !tasks.isEmpty()).findFirst().orElse(List.of()));
            };
        }

        Stream<String> addresses(List<RouteTarget> tasks) {
            return tasks.stream().flatMap(task -> task.getAddressesList().stream())
                    .filter(address -> address.getNetworkId().equals(network.getNetworkId()))
                    .map(NetworkAddress::getAddress);
        }
    }

    /** Builds the zone of a network; empty if the network has no subnet. */
    static Optional<NetworkZone> of(MeshNetwork network, Collection<Route> routes) {
        return AddressRange.parse(network.getNetwork().getSubnet()).map(range -> {
            NetworkZone zone = new NetworkZone(network.getId(), network.getName().toLowerCase(Locale.ROOT), range,
                    network.getNetwork().getInternal(), new HashMap<>(), new HashMap<>(), new HashMap<>(),
                    new HashMap<>(), new HashSet<>());
            routes.forEach(zone::add);
            return zone;
        });
    }

    List<Member> servicesNamed(String service) {
        return services.getOrDefault(service, List.of());
    }

    List<NamedTask> tasksNamed(String hostname) {
        return tasks.getOrDefault(hostname, List.of());
    }

    /** Returns NAME of {@code NAME.NETWORK}. An engine appends the network's id if its name is taken on that host. */
    Optional<String> stripSuffix(String qualified) {
        return Stream.of("." + name, "." + name + "-" + id).filter(qualified::endsWith).findFirst()
                .map(suffix -> qualified.substring(0, qualified.length() - suffix.length()));
    }

    /** True if the name is the full name of a task here. */
    boolean hasTask(String taskName) {
        return ServiceDnsName.parse(taskName).stream().filter(query -> !query.taskId().isEmpty())
                .anyMatch(query -> servicesNamed(query.service()).stream()
                        .flatMap(member -> NameClaim.allTasksOf(member.route)).anyMatch(query::matches));
    }

    /** True if the name denotes a member, whether or not it is there: a service's slot, or a task on a dead node. */
    boolean reserves(String memberName) {
        return disconnectedHostnames.contains(memberName) || ServiceDnsName.parse(memberName).stream()
                .anyMatch(query -> query.kind() == ServiceDnsName.Kind.SLOT && query.taskId().isEmpty()
                        && services.containsKey(query.service()));
    }

    private void add(Route route) {
        route.getNetworksList().stream().filter(network -> network.getNetworkId().equals(id))
                .forEach(network -> add(new Member(route, network)));
        for (AttachedContainer container : route.getContainers().getContainersList()) {
            container.getEndpointsList().stream().filter(endpoint -> endpoint.getNetworkId().equals(id))
                    .forEach(endpoint -> add(container.getName(), endpoint));
        }
    }

    private void add(String container, ContainerEndpoint endpoint) {
        Stream.concat(Stream.of(container), endpoint.getAliasesList().stream())
                .forEach(alias -> containers.computeIfAbsent(alias.toLowerCase(Locale.ROOT), _ -> new TreeSet<>())
                        .add(endpoint.getAddress()));
        if (HOST_NAME.matcher(container).matches()) {
            hosts.putIfAbsent(endpoint.getAddress(), container);
        }
    }

    private void add(Member member) {
        String service = member.route.getServiceName();
        NameClaim.allTasksOf(member.route)
                .forEach(task -> member.addresses(List.of(task)).forEach(
                        address -> hosts.put(address, service + "." + task.getSlot() + "." + task.getTaskId())));
        for (NameClaim claim : NameClaim.values()) {
            addHostnames(member, claim);
        }
        member.route.getDisconnectedList().stream().map(RouteTarget::getHostname)
                .filter(hostname -> !hostname.isEmpty()).forEach(disconnectedHostnames::add);
        if (!member.network.getVirtualIp().isEmpty()) {
            hosts.put(member.network.getVirtualIp(), service);
        }
        Stream.concat(Stream.of(service), member.network.getAliasesList().stream())
                .map(alias -> alias.toLowerCase(Locale.ROOT))
                .forEach(alias -> services.computeIfAbsent(alias, _ -> new ArrayList<>()).add(member));
    }

    private void addHostnames(Member member, NameClaim claim) {
        for (RouteTarget task : claim.tasksOf(member.route)) {
            if (!task.getHostname().isEmpty()) {
                member.addresses(List.of(task))
                        .forEach(address -> tasks.computeIfAbsent(task.getHostname(), _ -> new ArrayList<>())
                                .add(new NamedTask(member.route.getStack(), address, claim)));
            }
        }
    }
}
