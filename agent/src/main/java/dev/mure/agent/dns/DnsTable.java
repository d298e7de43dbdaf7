package dev.mure.agent.dns;

import dev.mure.agent.dns.NetworkZone.Member;
import dev.mure.node.AddressRange;
import dev.mure.v1.Assignment;
import dev.mure.v1.AttachedContainer;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Route;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What names lead to at one moment. Who asks is known by the address, and sees the names of the networks that it is in.
 *
 * @param networks
 *            all of them, ordered by name: of two that know a name the first one counts
 * @param tasks
 *            each known task and plain container, by each of its addresses
 * @param stackServices
 *            the names of services that are in stacks, in lower case
 * @param servers
 *            the name servers that a task of this node asks for all other names, by each of its addresses; those of the machine are not here
 * @param mesh
 *            the nodes' own addresses; empty if there has never been a network
 */
public record DnsTable(List<NetworkZone> networks, Map<String, Caller> tasks, Set<String> stackServices,
        Map<String, List<String>> servers, Optional<AddressRange> mesh) {

    /**
     * A task or a plain container that sends queries.
     *
     * @param stack empty if it is in none
     * @param localGateway whether it reaches the outside through a network that is not the cluster's
     */
    record Caller(List<NetworkZone> networks, String stack, boolean localGateway) {}

    private static final Pattern REVERSE = Pattern.compile("(\\d+)\\.(\\d+)\\.(\\d+)\\.(\\d+)\\.in-addr\\.arpa");

    /**
     * Names as managers say.
     *
     * @param ownTasks
     *            those of this node that have addresses: one that stops is in no route, but still asks
     */
    public static DnsTable of(Mesh mesh, Collection<Route> routes, Collection<Assignment> ownTasks) {
        List<NetworkZone> networks = mesh.getNetworksList().stream()
                .sorted(Comparator.comparing(MeshNetwork::getName))
                .flatMap(network -> NetworkZone.of(network, routes).stream())
                .toList();
        Map<String, Caller> tasks = new HashMap<>();
        BiConsumer<List<NetworkAddress>, String> note = (addresses, stack) -> {
            List<NetworkZone> seen = networks.stream().filter(network -> addresses.stream()
                    .anyMatch(address -> address.getNetworkId().equals(network.id()))).toList();
            addresses.forEach(address -> tasks.put(address.getAddress(), new Caller(seen, stack, false)));
        };
        Map<String, String> stacks = new HashMap<>();
        Set<String> stackServices = new HashSet<>();
        for (AttachedContainer container : routes.stream()
                .flatMap(route -> route.getContainers().getContainersList().stream()).toList()) {
            List<NetworkZone> seen = networks.stream().filter(network -> container.getEndpointsList().stream()
                    .anyMatch(endpoint -> endpoint.getNetworkId().equals(network.id()))).toList();
            container.getEndpointsList().forEach(
                    endpoint -> tasks.put(endpoint.getAddress(), new Caller(seen, "", container.getLocalGateway())));
        }
        for (Route route : routes) {
            Stream.concat(route.getStartingList().stream(), route.getTargetsList().stream())
                    .forEach(task -> note.accept(task.getAddressesList(), route.getStack()));
            if (!route.getStack().isEmpty()) {
                stacks.put(route.getServiceId(), route.getStack());
                stackServices.add(route.getServiceName().toLowerCase(Locale.ROOT));
            }
        }
        ownTasks.forEach(task -> note.accept(task.getAddressesList(), stacks.getOrDefault(task.getServiceId(), "")));
        Map<String, List<String>> servers = new HashMap<>();
        ownTasks.stream().filter(task -> task.getSpec().getContainer().getDns().getNameserversCount() > 0)
                .forEach(task -> task.getAddressesList().forEach(address -> servers.put(address.getAddress(),
                        task.getSpec().getContainer().getDns().getNameserversList())));
        return new DnsTable(networks, tasks, stackServices, servers, AddressRange.parse(mesh.getSubnet()));
    }

    DnsResult answer(String asker, String name) {
        Caller caller = caller(asker);
        List<NetworkZone> seen = caller.networks;
        if (seen.isEmpty()) {
            return new DnsResult.Silence();
        }
        String wanted = name.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        Optional<AddressRange> address = reversed(wanted);
        if (address.isPresent() && isOurs(address.get())) {
            String text = address.get().address(0);
            return seen.stream().map(network -> network.hosts().get(text)).filter(Objects::nonNull).findFirst()
                    .<DnsResult>map(DnsResult.Host::new).orElseGet(DnsResult.Unknown::new);
        }
        return ServiceDnsName.of(wanted).stream().flatMap(query -> resolve(caller, query).stream()).findFirst()
                .or(() -> seen.stream().map(network -> network.containers().get(wanted)).filter(Objects::nonNull)
                        .findFirst().map(List::copyOf))
                .<DnsResult>map(DnsResult.Addresses::new)
                .orElseGet(() -> otherwise(asker, caller));
    }

    /** Empty if the name is not one of the caller's networks. */
    private Optional<List<String>> resolve(Caller caller, ServiceDnsName query) {
        List<Member> members = first(caller, query, member -> true);
        if (members.isEmpty()) {
            return Optional.empty();
        }
        if (!caller.stack.isEmpty()) {
            List<Member> own = first(caller, query, member -> member.route().getStack().equals(caller.stack));
            // A namesake must not stand in for the stack's own service, even if the caller shares no network with that.
            if (!own.isEmpty()
                    || stackServices.contains(caller.stack.toLowerCase(Locale.ROOT) + "_" + query.service())) {
                members = own;
            }
        }
        List<String> found = members.stream().flatMap(member -> member.addresses(query)).distinct().toList();
        return found.isEmpty() && query.kind() == ServiceDnsName.Kind.SLOT ? Optional.empty() : Optional.of(found);
    }

    /** Returns the matching services of the caller's first network that has any. */
    private static List<Member> first(Caller caller, ServiceDnsName query, Predicate<Member> filter) {
        return caller.networks.stream()
                .map(network -> network.named(query.service()).stream().filter(filter).toList())
                .filter(members -> !members.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    /** Nothing goes out of an internal network, so no questions do: they could carry data. */
    private DnsResult otherwise(String asker, Caller caller) {
        return !caller.localGateway && caller.networks.stream().allMatch(NetworkZone::internal)
                ? new DnsResult.Unknown()
                : new DnsResult.Elsewhere(servers.getOrDefault(asker, List.of()));
    }

    /** A plain container that has just started, or a task that stops on another node, is known by its address alone. */
    private Caller caller(String asker) {
        Caller known = tasks.get(asker);
        return known != null
                ? known
                : new Caller(AddressRange.parse(asker).stream()
                        .flatMap(address -> networks.stream().filter(network -> network.range().contains(address)))
                        .toList(), "", false);
    }

    /** Whether only Mure gives such addresses. */
    boolean isOurs(AddressRange address) {
        return mesh.filter(range -> range.contains(address)).isPresent()
                || networks.stream().anyMatch(network -> network.range().contains(address));
    }

    private static Optional<AddressRange> reversed(String name) {
        Matcher matcher = REVERSE.matcher(name);
        return matcher.matches()
                ? AddressRange.parse(matcher.replaceFirst("$4.$3.$2.$1"))
                : Optional.empty();
    }
}
