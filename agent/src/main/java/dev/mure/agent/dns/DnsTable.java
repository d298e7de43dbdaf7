package dev.mure.agent.dns;

import dev.mure.agent.dns.NetworkZone.Member;
import dev.mure.agent.dns.NetworkZone.NamedTask;
import dev.mure.node.AddressRange;
import dev.mure.v1.Assignment;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.Route;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An immutable snapshot of the cluster's DNS names. A client is identified by its address, and sees only the names of
 * its own networks.
 *
 * @param networks all networks, ordered by name; if several have a name, the first wins
 * @param callers every known task and standalone container, by each of its addresses
 * @param stackServices the lower-case names of services that belong to stacks
 * @param stackHostnames the host names of each stack's tasks, including unreachable ones
 * @param servers the upstream name servers configured for a task on any node, by each of the task's addresses; does
 *     not include the host's name servers
 * @param mesh the range of the nodes' mesh addresses; empty if no network has ever existed
 */
public record DnsTable(List<NetworkZone> networks, Map<String, DnsCaller> callers, Set<String> stackServices,
        Map<String, Set<String>> stackHostnames, Map<String, List<String>> servers, Optional<AddressRange> mesh) {

    private static final Pattern REVERSE_NAME = Pattern.compile("(\\d+)\\.(\\d+)\\.(\\d+)\\.(\\d+)\\.in-addr\\.arpa");

    /**
     * Builds the table from the routes that the managers sent.
     *
     * @param localTasks this node's tasks that have addresses; they send queries also while no route has them
     */
    public static DnsTable of(Mesh mesh, Collection<Route> routes, Collection<Assignment> localTasks) {
        List<NetworkZone> networks = mesh.getNetworksList().stream()
                .sorted(Comparator.comparing(MeshNetwork::getName))
                .flatMap(network -> NetworkZone.of(network, routes).stream())
                .toList();
        Set<String> stackServices = routes.stream().filter(route -> !route.getStack().isEmpty())
                .map(route -> route.getServiceName().toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
        return new DnsTable(networks, DnsCaller.byAddress(networks, routes, localTasks), stackServices,
                stackHostnames(routes), servers(routes, localTasks), AddressRange.parse(mesh.getSubnet()));
    }

    private static Map<String, List<String>> servers(Collection<Route> routes, Collection<Assignment> localTasks) {
        Map<String, List<String>> servers = new HashMap<>();
        routes.stream().flatMap(route -> route.getNameServersList().stream()).forEach(
                tasks -> tasks.getTaskAddressesList().forEach(address -> servers.put(address, tasks.getServersList())));
        localTasks.forEach(task -> task.getAddressesList().forEach(address -> servers.put(address.getAddress(),
                task.getSpec().getContainer().getDns().getNameserversList())));
        return servers;
    }

    private static Map<String, Set<String>> stackHostnames(Collection<Route> routes) {
        Map<String, Set<String>> byStack = new HashMap<>();
        for (Route route : routes) {
            if (!route.getStack().isEmpty()) {
                Set<String> names = byStack.computeIfAbsent(route.getStack(), _ -> new HashSet<>());
                Stream.concat(NameClaim.allTasksOf(route), route.getDisconnectedList().stream())
                        .forEach(task -> names.add(task.getHostname()));
            }
        }
        return byStack;
    }

    /** Returns the addresses in internal networks whose containers also have another kind of network. */
    public Set<String> unconfinedAddresses() {
        Set<String> addresses = new HashSet<>();
        callers.forEach((address, caller) -> {
            if (!caller.isConfined() && caller.networks().stream().anyMatch(network -> network.internal()
                    && AddressRange.parse(address).filter(network.range()::contains).isPresent())) {
                addresses.add(address);
            }
        });
        return addresses;
    }

    DnsResult lookUp(String clientAddress, String name) {
        DnsCaller caller = caller(clientAddress);
        List<NetworkZone> visible = caller.networks();
        if (visible.isEmpty()) {
            return new DnsResult.Drop();
        }
        String normalized = name.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        Optional<AddressRange> address = parseReverseName(normalized);
        if (address.isPresent() && isClusterAddress(address.get())) {
            String ip = address.get().address(0);
            return visible.stream().map(network -> network.hosts().get(ip)).filter(Objects::nonNull).findFirst()
                    .<DnsResult>map(DnsResult.Host::new).orElseGet(DnsResult.NotFound::new);
        }
        Optional<DnsResult.Addresses> found = find(caller, normalized);
        if (found.isPresent()) {
            return found.get();
        }
        // Peers keep asking for a missing member during a failover, and must not wait for an outside server.
        if (visible.stream().anyMatch(network -> network.reserves(normalized))) {
            return new DnsResult.NotFound();
        }
        return visible.stream()
                .flatMap(network -> network.stripSuffix(normalized)
                        .flatMap(prefix -> resolveQualified(clientAddress, caller, network, prefix)).stream())
                .findFirst().orElseGet(() -> resolveExternal(clientAddress, caller, Optional.empty()));
    }

    /** Looks for a service, a standalone container and a host name, in that order. */
    private Optional<DnsResult.Addresses> find(DnsCaller caller, String name) {
        return ServiceDnsName.parse(name).stream().flatMap(query -> resolve(caller, query).stream()).findFirst()
                .or(() -> caller.networks().stream().map(network -> network.containers().get(name))
                        .filter(Objects::nonNull).findFirst().map(List::copyOf))
                .or(() -> resolveHostname(caller, name))
                .map(DnsResult.Addresses::new);
    }

    /**
     * Handles {@code NAME.NETWORK}. An outside name comes first, so that a network {@code dev} does not hide
     * {@code web.dev}. No public name has a task's id, or an underscore in its top-level domain.
     */
    private Optional<DnsResult> resolveQualified(String clientAddress, DnsCaller caller, NetworkZone network,
            String name) {
        Optional<DnsResult.Addresses> found = find(caller.in(network, name), name);
        if (found.isEmpty()) {
            String topLevel = network.name().substring(network.name().lastIndexOf('.') + 1);
            return topLevel.contains("_") ? Optional.of(new DnsResult.NotFound()) : Optional.empty();
        }
        return Optional.of(network.name().contains("_") || network.hasTask(name)
                ? found.get()
                : resolveExternal(clientAddress, caller, found));
    }

    private static DnsResult orNotFound(Optional<DnsResult.Addresses> found) {
        return found.isPresent() ? found.get() : new DnsResult.NotFound();
    }

    /** Returns the addresses of a service name; empty if none of the caller's networks has the name. */
    private Optional<List<String>> resolve(DnsCaller caller, ServiceDnsName query) {
        List<Member> members = firstMatches(caller, query, member -> true);
        if (members.isEmpty()) {
            return Optional.empty();
        }
        if (!caller.stack().isEmpty()) {
            List<Member> sameStack =
                    firstMatches(caller, query, member -> member.route().getStack().equals(caller.stack()));
            // A service with the same alias must not replace the stack's own service, even if the caller shares no
            // network with the latter.
            if (!sameStack.isEmpty() || isServiceOfStack(caller, query.service())) {
                members = sameStack;
            }
        }
        List<String> own = ownAddresses(caller, query, members);
        List<String> addresses = own.isEmpty()
                ? members.stream().flatMap(member -> member.addresses(query)).distinct().toList()
                : own;
        return addresses.isEmpty() && query.kind() == ServiceDnsName.Kind.SLOT
                ? Optional.empty()
                : Optional.of(addresses);
    }

    /** Returns the caller's address if it asks for its own slot: a member that binds to its name must get itself. */
    private static List<String> ownAddresses(DnsCaller caller, ServiceDnsName query, List<Member> members) {
        return query.kind() == ServiceDnsName.Kind.SLOT && query.matches(caller.task())
                ? members.stream().filter(member -> member.route().getServiceName().equals(caller.service()))
                        .flatMap(member -> member.addresses(List.of(caller.task()))).distinct().toList()
                : List.of();
    }

    private boolean isServiceOfStack(DnsCaller caller, String name) {
        return stackServices.contains(caller.stack().toLowerCase(Locale.ROOT) + "_" + name);
    }

    /**
     * Returns the caller if it has the host name, or else the tasks with the strongest claim to it. A name that the
     * caller's stack uses never leads to another stack.
     */
    private Optional<List<String>> resolveHostname(DnsCaller caller, String name) {
        boolean ownStackOnly =
                isServiceOfStack(caller, name) || stackHostnames.getOrDefault(caller.stack(), Set.of()).contains(name);
        for (NetworkZone network : caller.networks()) {
            List<NamedTask> tasks = network.tasksNamed(name).stream()
                    .filter(task -> !ownStackOnly || task.stack().equals(caller.stack())).toList();
            if (!tasks.isEmpty()) {
                List<String> own = tasks.stream().map(NamedTask::address).filter(caller::hasAddress).toList();
                NameClaim strongest = Collections.min(tasks, Comparator.comparing(NamedTask::claim)).claim();
                return Optional.of(own.isEmpty()
                        ? tasks.stream().filter(task -> task.claim() == strongest).map(NamedTask::address).toList()
                        : own);
            }
        }
        return Optional.empty();
    }

    /** Returns the matching services of the caller's first network that has any. */
    private static List<Member> firstMatches(DnsCaller caller, ServiceDnsName query, Predicate<Member> filter) {
        return caller.networks().stream()
                .map(network -> network.servicesNamed(query.service()).stream().filter(filter).toList())
                .filter(members -> !members.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    /**
     * Handles a name outside the cluster. A caller with only internal networks gets no forwarding, because queries
     * could leak data.
     */
    private DnsResult resolveExternal(String clientAddress, DnsCaller caller, Optional<DnsResult.Addresses> fallback) {
        return caller.isConfined()
                ? orNotFound(fallback)
                : new DnsResult.Forward(caller.service().isEmpty() ? clientAddress : caller.service(),
                        servers.getOrDefault(clientAddress, List.of()), fallback);
    }

    /**
     * Identifies the client. A standalone container that has just started, or a removed service's task on another
     * node, is matched by its subnet alone.
     */
    private DnsCaller caller(String clientAddress) {
        DnsCaller known = callers.get(clientAddress);
        return known != null
                ? known
                : DnsCaller.ofContainer(AddressRange.parse(clientAddress).stream()
                        .flatMap(address -> networks.stream().filter(network -> network.range().contains(address)))
                        .toList(), false);
    }

    /** True if the address is in the mesh or in one of the cluster's networks. */
    boolean isClusterAddress(AddressRange address) {
        return mesh.filter(range -> range.contains(address)).isPresent()
                || networks.stream().anyMatch(network -> network.range().contains(address));
    }

    private static Optional<AddressRange> parseReverseName(String name) {
        Matcher matcher = REVERSE_NAME.matcher(name);
        return matcher.matches()
                ? AddressRange.parse(matcher.replaceFirst("$4.$3.$2.$1"))
                : Optional.empty();
    }
}
