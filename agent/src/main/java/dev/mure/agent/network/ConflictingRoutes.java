package dev.mure.agent.network;

import dev.mure.node.AddressRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds foreign routes, such as a VPN's, that capture traffic destined for the mesh: more specific routes, and routes
 * in a table with higher priority.
 */
final class ConflictingRoutes {

    private static final Pattern DEVICE = Pattern.compile("\\sdev (\\S+)");

    private ConflictingRoutes() {}

    /**
     * Verifies each candidate with a route lookup, because only the kernel has the order of its tables. Most hosts have
     * no candidates.
     */
    static List<HostNetworkState.HostRoute> find(CommandRunner commands, DataPath path, HostNetworkState host)
            throws InterruptedException {
        List<HostNetworkState.HostRoute> conflicts = new ArrayList<>();
        for (Map.Entry<HostNetworkState.HostRoute, Set<String>> candidate : candidates(path, host).entrySet()) {
            for (String address : candidate.getValue()) {
                if (!conflicts.contains(candidate.getKey()) && !isRoutedToMure(commands, address)) {
                    conflicts.add(candidate.getKey());
                }
            }
        }
        return List.copyOf(conflicts);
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

    private static boolean isRoutedToMure(CommandRunner commands, String address) throws InterruptedException {
        try {
            Matcher device = DEVICE.matcher(commands.run("ip", "-4", "route", "get", address));
            return device.find() && HostNetworkState.isMureOrLoopback(device.group(1));
        } catch (IOException e) {
            return false; // The address is unroutable.
        }
    }
}
