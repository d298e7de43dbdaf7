package dev.mure.agent.network;

import dev.mure.node.AddressRange;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds foreign routes, such as a VPN's, that capture traffic destined for the mesh: more specific routes, and routes
 * in a table with higher priority.
 */
final class ConflictingRoutes {

    private ConflictingRoutes() {}

    /**
     * Verifies each candidate with a route lookup. Most hosts have no candidates.
     */
    static List<HostNetworkState.HostRoute> find(CommandRunner commands, DataPath path, HostNetworkState host)
            throws IOException, InterruptedException {
        Map<HostNetworkState.HostRoute, Set<String>> candidates = candidates(path, host);
        Map<String, String> devices =
                RouteLookup.devices(commands, candidates.values().stream().flatMap(Set::stream).distinct().toList());
        return candidates.entrySet().stream()
                .filter(candidate -> candidate.getValue().stream()
                        .anyMatch(address -> !HostNetworkState.isMureOrLoopback(devices.getOrDefault(address, ""))))
                .map(Map.Entry::getKey).toList();
    }

    /** Returns the routes that may take precedence over Mure's, each with addresses to probe. */
    static Map<HostNetworkState.HostRoute, Set<String>> candidates(DataPath path, HostNetworkState host) {
        Map<HostNetworkState.HostRoute, Set<String>> candidates = new LinkedHashMap<>();
        for (HostNetworkState.HostRoute route : host.routes()) {
            for (DataPath.KernelRoute meshRoute : path.routes()) {
                boolean moreSpecific = meshRoute.destination().contains(route.destination())
                        && route.destination().prefix() > meshRoute.destination().prefix();
                if (!HostNetworkState.isMureOrLoopback(route.device())
                        && (moreSpecific || (!route.main() && route.destination().overlaps(meshRoute.destination())))) {
                    AddressRange overlap = moreSpecific ? route.destination() : meshRoute.destination();
                    long last = overlap.size() - 1;
                    candidates.computeIfAbsent(route, _ -> new TreeSet<>())
                            .addAll(List.of(overlap.address(Math.min(1, last)),
                                    overlap.address(Math.max(0, last - 1))));
                }
            }
        }
        return candidates;
    }
}
