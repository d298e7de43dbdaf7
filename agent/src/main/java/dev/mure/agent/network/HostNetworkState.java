package dev.mure.agent.network;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.mure.node.AddressRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The host's interfaces and routes, as reported by {@code ip}. Pure. */
record HostNetworkState(List<Link> links, List<HostRoute> routes, List<String> gateways) {

    /** The underlay's MTU if no route reveals it. */
    private static final int DEFAULT_MTU = 1500;
    /** Bytes that WireGuard adds to a packet over IPv6; 20 fewer over IPv4. */
    private static final int WIREGUARD_OVERHEAD = 80;
    private static final int MAX_MTU = 8920;
    private static final int MIN_MTU = 576;
    /**
     * A route with a shorter prefix is treated as a default route, such as those that VPNs add alongside the real one.
     */
    private static final int MIN_FOREIGN_PREFIX = 8;

    private static final Pattern INTERFACE_INDEX = Pattern.compile("if\\d+");

    /**
     * A network interface.
     *
     * @param master the bridge that the interface belongs to, or empty
     * @param hairpin true if a bridge port is in hairpin mode, and so can receive its own packets
     * @param filtered true if a bridge passes the packets between its ports through the firewall
     */
    record Link(int index, String name, int mtu, boolean up, String master, boolean hairpin, boolean filtered,
            List<String> addresses) {}

    /**
     * A unicast route.
     *
     * @param main true if the route is in the main table
     */
    record HostRoute(AddressRange destination, String device, String source, boolean main) {}

    /**
     * Parses the output of {@code ip -j}.
     *
     * @param links the output of {@code ip -j -d addr}
     * @param routes the output of {@code ip -j -4 route show table all}
     */
    static HostNetworkState parse(String links, String routes) throws IOException {
        try {
            List<Link> parsed = new ArrayList<>();
            array(links).forEach(link -> parsed.add(link(link.getAsJsonObject())));
            List<HostRoute> parsedRoutes = new ArrayList<>();
            List<String> gateways = new ArrayList<>();
            for (JsonElement route : array(routes)) {
                parseRoute(route.getAsJsonObject()).ifPresent(parsedRoutes::add);
                addGateways(route.getAsJsonObject(), gateways);
            }
            parsedRoutes.removeIf(route -> isRemoved(route.device(), parsed));
            return new HostNetworkState(List.copyOf(parsed), List.copyOf(parsedRoutes), List.copyOf(gateways));
        } catch (JsonParseException | IllegalStateException | UnsupportedOperationException e) {
            throw new IOException("can't parse the output of `ip`: " + e.getMessage(), e);
        }
    }

    /**
     * True if the interface was removed while {@code ip} listed its routes. It then prints the index instead of the
     * name, so that one of our own bridges would look foreign.
     */
    private static boolean isRemoved(String device, List<Link> links) {
        return INTERFACE_INDEX.matcher(device).matches()
                && links.stream().noneMatch(link -> link.name().equals(device));
    }

    private static JsonArray array(String text) {
        return text.isBlank() ? new JsonArray() : JsonParser.parseString(text).getAsJsonArray();
    }

    private static Link link(JsonObject link) {
        JsonObject info = object(link, "linkinfo");
        List<String> addresses = new ArrayList<>();
        if (link.get("addr_info") instanceof JsonArray all) {
            all.forEach(entry -> addresses.add(string(entry.getAsJsonObject(), "local")));
        }
        JsonElement flags = link.get("flags");
        return new Link(number(link, "ifindex"), string(link, "ifname"), number(link, "mtu"),
                flags instanceof JsonArray all && all.toString().contains("\"UP\""), string(link, "master"),
                string(object(info, "info_slave_data"), "hairpin").equals("true"),
                number(object(info, "info_data"), "nf_call_iptables") == 1, List.copyOf(addresses));
    }

    private static Optional<HostRoute> parseRoute(JsonObject route) {
        String destination = string(route, "dst");
        boolean unicast = !route.has("type") || string(route, "type").equals("unicast");
        return unicast
                ? AddressRange.parse(destination.equals("default") ? "0.0.0.0/0" : destination)
                        .map(range -> new HostRoute(range, string(route, "dev"), string(route, "prefsrc"),
                                !route.has("table")))
                : Optional.empty();
    }

    private static void addGateways(JsonObject route, List<String> gateways) {
        if (route.has("gateway") && !isMureOrLoopback(string(route, "dev"))) {
            gateways.add(string(route, "gateway"));
        }
        if (route.get("nexthops") instanceof JsonArray hops) {
            hops.forEach(hop -> addGateways(hop.getAsJsonObject(), gateways));
        }
    }

    private static JsonObject object(JsonObject parent, String name) {
        return parent.get(name) instanceof JsonObject parsed ? parsed : new JsonObject();
    }

    private static String string(JsonObject parent, String name) {
        return parent.has(name) ? parent.get(name).getAsString() : "";
    }

    private static int number(JsonObject parent, String name) {
        return parent.has(name) ? parent.get(name).getAsInt() : 0;
    }

    Optional<Link> link(String name) {
        return links.stream().filter(link -> link.name().equals(name)).findFirst();
    }

    /** Returns the largest mesh MTU with which a packet still fits into one underlay packet to each of the peers. */
    int meshMtu(List<String> peers) {
        List<AddressRange> destinations = peers.stream().flatMap(peer -> AddressRange.parse(peer).stream()).toList();
        int underlayMtu = (destinations.isEmpty() ? List.of(new AddressRange(0, 0)) : destinations).stream()
                .flatMap(address -> routeTo(address).flatMap(route -> link(route.device())).stream())
                .mapToInt(Link::mtu)
                .min()
                .orElse(DEFAULT_MTU);
        return Math.clamp(underlayMtu - WIREGUARD_OVERHEAD, MIN_MTU, MAX_MTU);
    }

    private Optional<HostRoute> routeTo(AddressRange address) {
        return routes.stream()
                .filter(route -> route.main() && route.destination().contains(address))
                .max(Comparator.comparingInt(route -> route.destination().prefix()));
    }

    /** Returns the routes that do not belong to Mure, whose interface names share a prefix. Excludes default routes. */
    List<HostRoute> foreignRoutes() {
        return routes.stream()
                .filter(route -> route.destination().prefix() >= MIN_FOREIGN_PREFIX
                        && !isMureOrLoopback(route.device()))
                .toList();
    }

    /** Returns the host's IPv4 addresses and gateways that no foreign route covers, as with a /32 on a cloud server. */
    List<String> unroutedAddresses() {
        List<HostRoute> foreign = foreignRoutes();
        return Stream.concat(hostAddresses().stream(), gateways.stream())
                .filter(address -> !address.startsWith("127.")).flatMap(address -> AddressRange.parse(address).stream())
                .filter(address -> foreign.stream().noneMatch(route -> route.destination().contains(address)))
                .map(address -> address.address(0)).distinct().toList();
    }

    /** True for Mure's interfaces and for loopback. */
    static boolean isMureOrLoopback(String device) {
        return device.startsWith("mure-") || device.equals("lo");
    }

    /**
     * Returns the host's addresses outside of overlay networks. When they change, WireGuard's peer endpoints must be
     * configured again.
     */
    List<String> hostAddresses() {
        return links.stream()
                .filter(link -> !link.name().startsWith("mure-") && link.master().isEmpty())
                .flatMap(link -> link.addresses().stream())
                .sorted()
                .toList();
    }
}
