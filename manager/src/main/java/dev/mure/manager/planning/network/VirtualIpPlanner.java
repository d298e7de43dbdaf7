package dev.mure.manager.planning.network;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.SubnetLayout;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Gives services an address of their own in each network that their spec or a task of theirs is in. Where none is left, the name of the
 * service leads to its tasks.
 */
public final class VirtualIpPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        Set<NetworkAddress> given = new HashSet<>();
        // One that came or went may have given up what others wait for.
        Collection<Service> services =
                changed.services().isEmpty() ? changed.concernedServicesIn(state) : state.services();
        for (Service service : services) {
            if (!changed.services().contains(service.getId()) && isSettled(state, service)
                    && (changed.services().isEmpty() || !hadOtherNetworks(state, service))) {
                continue;
            }
            List<NetworkAddress> addresses = addresses(state, service, given);
            if (!addresses.equals(service.getVirtualIpsList())) {
                plan.virtualIps(service.getId(), addresses);
            }
        }
        return plan.build();
    }

    /** Whether it has those of its spec and no others: then changes of its tasks mean nothing, and there may be thousands of tasks. */
    private static boolean isSettled(ClusterState state, Service service) {
        List<String> wanted = isWithout(service)
                ? List.of()
                : state.currentRevision(service).map(Revision::getTask).map(TaskNetworks::of).orElse(List.of());
        return service.getVirtualIpsList().stream().map(NetworkAddress::getNetworkId).toList().equals(wanted);
    }

    /** Tasks of an older revision may still be in a network that had no address left for the service. */
    private static boolean hadOtherNetworks(ClusterState state, Service service) {
        List<String> present = service.getVirtualIpsList().stream().map(NetworkAddress::getNetworkId).toList();
        return !isWithout(service) && state.revisionsOf(service.getId()).stream()
                .anyMatch(revision -> !present.containsAll(TaskNetworks.of(revision.getTask())));
    }

    private static boolean isWithout(Service service) {
        return service.getEndpoint().getMode() == EndpointSpec.Mode.DNSRR;
    }

    private static List<NetworkAddress> addresses(ClusterState state, Service service, Set<NetworkAddress> given) {
        SortedSet<String> networks = isWithout(service) ? new TreeSet<>() : TaskNetworks.of(state, service);
        List<NetworkAddress> addresses = new ArrayList<>();
        for (String network : networks) {
            service.getVirtualIpsList()
                    .stream()
                    .filter(address -> address.getNetworkId().equals(network))
                    .findFirst()
                    .or(() -> free(state, network, service, given))
                    .ifPresent(addresses::add);
        }
        return addresses;
    }

    /** Where the search begins depends on the service, so that the address of one that was removed is not the next one's at once. */
    private static Optional<NetworkAddress> free(ClusterState state, String network, Service service,
            Set<NetworkAddress> given) {
        Optional<SubnetLayout> parts = TaskNetworks.find(state, network)
                .map(NamedObject::getNetwork)
                .flatMap(NetworkLayouts::parts);
        if (parts.isEmpty()) {
            return Optional.empty();
        }
        Set<NetworkAddress> taken = new HashSet<>(given);
        state.services().forEach(other -> taken.addAll(other.getVirtualIpsList()));
        int count = parts.get().services();
        int begin = Math.floorMod(service.getId().hashCode(), count);
        for (int i = 0; i < count; i++) {
            NetworkAddress address = NetworkAddress.newBuilder()
                    .setNetworkId(network)
                    .setAddress(parts.get().virtualIps().address(1 + (begin + i) % count))
                    .build();
            if (!taken.contains(address)) {
                given.add(address);
                return Optional.of(address);
            }
        }
        return Optional.empty();
    }
}
