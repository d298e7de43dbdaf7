package dev.mure.agent.network;

import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.mure.agent.json.JsonView;
import dev.mure.node.AddressRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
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
            List<String> addresses) {

        boolean hasIpv4Address() {
            return addresses.stream().anyMatch(address -> !address.contains(":"));
        }
    }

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
            array(links).forEach(link -> parsed.add(link(link)));
            List<HostRoute> parsedRoutes = new ArrayList<>();
            List<String> gateways = new ArrayList<>();
            for (JsonView route : array(routes)) {
                parseRoute(route).ifPresent(parsedRoutes::add);
                addGateways(route, gateways);
            }
            parsedRoutes.removeIf(route -> isRemoved(route.device(), parsed));
            return new HostNetworkState(List.copyOf(parsed), List.copyOf(parsedRoutes), List.copyOf(gateways));
        } catch (JsonParseException e) {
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

    private static List<JsonView> array(String text) {
        return JsonView.listOf(JsonParser.parseString(text));
    }

    private static Link link(JsonView link) {
        JsonView info = link.object("linkinfo");
        return new Link((int) link.number("ifindex"), link.string("ifname"), (int) link.number("mtu"),
                link.strings("flags").contains("UP"), link.string("master"),
                info.object("info_slave_data").isTrue("hairpin"),
                info.object("info_data").number("nf_call_iptables") == 1,
                link.objects("addr_info").stream().map(address -> address.string("local")).toList());
    }

    private static Optional<HostRoute> parseRoute(JsonView route) {
        String destination = route.string("dst");
        boolean unicast = !route.has("type") || route.string("type").equals("unicast");
        return unicast
                ? AddressRange.parse(destination.equals("default") ? "0.0.0.0/0" : destination)
                        .map(range -> new HostRoute(range, route.string("dev"), route.string("prefsrc"),
                                !route.has("table")))
                : Optional.empty();
    }

    private static void addGateways(JsonView route, List<String> gateways) {
        if (route.has("gateway") && !isMureOrLoopback(route.string("dev"))) {
            gateways.add(route.string("gateway"));
        }
        route.objects("nexthops").forEach(hop -> addGateways(hop, gateways));
    }

    Optional<Link> link(String name) {
        return links.stream().filter(link -> link.name().equals(name)).findFirst();
    }

    /**
     * Returns the largest mesh MTU with which a packet still fits into one underlay packet to each of the peers.
     *
     * @param devices the interfaces to the peers; the default route's stands in while there are none
     */
    int meshMtu(Collection<String> devices) {
        List<String> underlay = devices.stream().filter(device -> !isMureOrLoopback(device)).toList();
        Stream<String> used = underlay.isEmpty()
                ? routes.stream().filter(route -> route.main() && route.destination().prefix() == 0)
                        .map(HostRoute::device).limit(1)
                : underlay.stream();
        int underlayMtu =
                used.distinct().flatMap(device -> link(device).stream()).mapToInt(Link::mtu).min().orElse(DEFAULT_MTU);
        return Math.clamp(underlayMtu - WIREGUARD_OVERHEAD, MIN_MTU, MAX_MTU);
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
