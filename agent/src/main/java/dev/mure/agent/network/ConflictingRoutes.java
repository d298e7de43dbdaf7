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
    static List<HostNetworkState.Way> find(CommandRunner commands, DataPath path, HostNetworkState machine)
            throws InterruptedException {
        List<HostNetworkState.Way> found = new ArrayList<>();
        for (Map.Entry<HostNetworkState.Way, Set<String>> suspect : suspects(path, machine).entrySet()) {
            for (String address : suspect.getValue()) {
                if (!found.contains(suspect.getKey()) && !leadsToUs(commands, address)) {
                    found.add(suspect.getKey());
                }
            }
        }
        return List.copyOf(found);
    }

    /** Returns the routes that may take precedence over Mure's, each with addresses to probe. */
    static Map<HostNetworkState.Way, Set<String>> suspects(DataPath path, HostNetworkState machine) {
        Map<HostNetworkState.Way, Set<String>> suspects = new LinkedHashMap<>();
        for (HostNetworkState.Way way : machine.routes()) {
            for (DataPath.Way own : path.ways()) {
                boolean inside = own.to().contains(way.to()) && way.to().prefix() > own.to().prefix();
                if (!HostNetworkState.isOurs(way.device()) && (inside || (!way.main() && way.to().overlaps(own.to())))) {
                    AddressRange common = inside ? way.to() : own.to();
                    long last = common.size() - 1;
                    suspects.computeIfAbsent(way, _ -> new TreeSet<>())
                            .addAll(List.of(common.address(Math.min(1, last)), common.address(Math.max(0, last - 1))));
                }
            }
        }
        return suspects;
    }

    private static boolean leadsToUs(CommandRunner commands, String address) throws InterruptedException {
        try {
            Matcher device = DEVICE.matcher(commands.run("ip", "-4", "route", "get", address));
            return device.find() && HostNetworkState.isOurs(device.group(1));
        } catch (IOException e) {
            return false; // The address is unroutable.
        }
    }
}
