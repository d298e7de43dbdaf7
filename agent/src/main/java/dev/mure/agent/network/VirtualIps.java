package dev.mure.agent.network;

import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Route;
import dev.mure.v1.RouteNetwork;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The targets of services' virtual IPs.
 *
 * @param byAddress addresses of the serving tasks by virtual IP; with an empty list packets are dropped, so that
 *     clients retransmit
 */
record VirtualIps(Map<String, List<String>> byAddress) {

    /** Omits services that have no tasks and expect none, and addresses outside their network's subnet. */
    static VirtualIps of(NetworkTable table) {
        Map<String, SubnetLayout> networks = new HashMap<>();
        for (MeshNetwork network : table.mesh().getNetworksList()) {
            DataPath.layoutOf(network).ifPresent(layout -> networks.put(network.getId(), layout));
        }
        Map<String, List<String>> targetsByIp = new TreeMap<>();
        for (Route route : table.routes()) {
            for (RouteNetwork attachment : route.getNetworksList()) {
                Optional<SubnetLayout> network = Optional.ofNullable(networks.get(attachment.getNetworkId()));
                if (network.isPresent() && isIn(network.get().virtualIps(), attachment.getVirtualIp())) {
                    List<String> targets = targets(route, attachment.getNetworkId(), network.get().range());
                    if (!targets.isEmpty() || route.getTasksExpected()) {
                        targetsByIp.put(attachment.getVirtualIp(), targets);
                    }
                }
            }
        }
        return new VirtualIps(targetsByIp);
    }

    private static List<String> targets(Route route, String networkId, AddressRange range) {
        return route.getTargetsList().stream()
                .flatMap(target -> target.getAddressesList().stream())
                .filter(address -> address.getNetworkId().equals(networkId))
                .map(NetworkAddress::getAddress)
                .filter(address -> isIn(range, address))
                .toList();
    }

    private static boolean isIn(AddressRange range, String address) {
        return AddressRange.parse(address).filter(range::contains).isPresent() && address.indexOf('/') < 0;
    }

    Set<String> targets() {
        return byAddress.values().stream().flatMap(Collection::stream).collect(Collectors.toUnmodifiableSet());
    }
}
