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
        Plan.Builder plan = new Plan.Builder();
        Set<NetworkAddress> allocated = new HashSet<>();
        // A changed or removed service may have released an address that other services are waiting for.
        Collection<Service> services =
                changed.services().isEmpty() ? changed.affectedServicesIn(state) : state.services();
        for (Service service : services) {
            if (!changed.services().contains(service.getId()) && isConverged(state, service)
                    && (changed.services().isEmpty() || !hadOtherNetworks(state, service))) {
                continue;
            }
            List<NetworkAddress> addresses = addresses(state, service, allocated);
            if (!addresses.equals(service.getVirtualIpsList())) {
                plan.setVirtualIps(service.getId(), addresses);
            }
        }
        return plan.build();
    }

    /**
     * True if the service has virtual IPs in exactly the networks of its spec. Changes of its tasks, which may number
     * thousands, can then be ignored.
     */
    private static boolean isConverged(ClusterState state, Service service) {
        List<String> desired = usesDnsRoundRobin(service)
                ? List.of()
                : state.currentRevision(service).map(Revision::getTask).map(TaskNetworks::of).orElse(List.of());
        return service.getVirtualIpsList().stream().map(NetworkAddress::getNetworkId).toList().equals(desired);
    }

    /** Tasks of an older revision may still be in a network that had no address left for the service. */
    private static boolean hadOtherNetworks(ClusterState state, Service service) {
        List<String> present = service.getVirtualIpsList().stream().map(NetworkAddress::getNetworkId).toList();
        return !usesDnsRoundRobin(service) && state.revisionsOf(service.getId()).stream()
                .anyMatch(revision -> !present.containsAll(TaskNetworks.of(revision.getTask())));
    }

    private static boolean usesDnsRoundRobin(Service service) {
        return service.getEndpoint().getMode() == EndpointSpec.Mode.DNSRR;
    }

    private static List<NetworkAddress> addresses(ClusterState state, Service service, Set<NetworkAddress> allocated) {
        SortedSet<String> networks = usesDnsRoundRobin(service) ? new TreeSet<>() : TaskNetworks.of(state, service);
        List<NetworkAddress> addresses = new ArrayList<>();
        for (String network : networks) {
            service.getVirtualIpsList()
                    .stream()
                    .filter(address -> address.getNetworkId().equals(network))
                    .findFirst()
                    .or(() -> allocate(state, network, service, allocated))
                    .ifPresent(addresses::add);
        }
        return addresses;
    }

    /**
     * Allocates a free virtual IP. The search starts at an offset derived from the service id, so that the address of a
     * removed service is not reused immediately.
     */
    private static Optional<NetworkAddress> allocate(ClusterState state, String network, Service service,
            Set<NetworkAddress> allocated) {
        Optional<SubnetLayout> layout = TaskNetworks.find(state, network)
                .map(NamedObject::getNetwork)
                .flatMap(NetworkLayouts::subnetLayout);
        if (layout.isEmpty()) {
            return Optional.empty();
        }
        Set<NetworkAddress> used = new HashSet<>(allocated);
        state.services().forEach(other -> used.addAll(other.getVirtualIpsList()));
        int count = layout.get().maxServices();
        int offset = Math.floorMod(service.getId().hashCode(), count);
        for (int i = 0; i < count; i++) {
            NetworkAddress address = NetworkAddress.newBuilder()
                    .setNetworkId(network)
                    .setAddress(layout.get().virtualIps().address(1 + (offset + i) % count))
                    .build();
            if (!used.contains(address)) {
                allocated.add(address);
                return Optional.of(address);
            }
        }
        return Optional.empty();
    }
}
