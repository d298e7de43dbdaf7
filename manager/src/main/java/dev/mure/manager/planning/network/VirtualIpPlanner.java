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
 * Assigns each service a virtual IP in every network that its spec or one of its tasks uses. If a network has no
 * virtual IP left, the service's name resolves to its tasks instead.
 */
public final class VirtualIpPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        Set<NetworkAddress> given = new HashSet<>();
        // A changed or removed service may have released an address that other services are waiting for.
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

    /**
     * True if the service has virtual IPs in exactly the networks of its spec. Changes of its tasks, which may number
     * thousands, can then be ignored.
     */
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

    /**
     * Allocates a free virtual IP. The search starts at an offset derived from the service id, so that the address of a
     * removed service is not reused immediately.
     */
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
