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

/** Interfaces and routes of the machine, as `ip` tells them. Pure. */
record HostNetworkState(List<Link> links, List<Way> routes) {

    /** What every underlay has unless it says something else. */
    private static final int USUAL_MTU = 1500;
    /** What WireGuard adds to a packet over IPv6; 20 less over IPv4. */
    private static final int OVERHEAD = 80;
    private static final int LARGEST_MTU = 8920;
    private static final int SMALLEST_MTU = 576;
    /** A longer one is a way out into the world, as VPNs set it beside the default route. */
    private static final int SHORTEST_PREFIX = 8;

    /**
     * An interface.
     *
     * @param master
     *            the bridge that it belongs to, or empty
     * @param hairpin
     *            whether it gets back what came from it; of members of a bridge
     * @param filtered
     *            whether packets between its members go through the firewall; of bridges
     */
    record Link(int index, String name, int mtu, boolean up, String master, boolean hairpin, boolean filtered,
            List<String> addresses) {}

    /** A route of the main table, or of another that is not the kernel's own. */
    record Way(AddressRange to, String device, String source, boolean main) {}

    /**
     * Reads what `ip -j` prints.
     *
     * @param links
     *            of `ip -j -d addr`
     * @param routes
     *            of `ip -j -4 route show table all`
     */
    static HostNetworkState parse(String links, String routes) throws IOException {
        try {
            List<Link> found = new ArrayList<>();
            array(links).forEach(link -> found.add(link(link.getAsJsonObject())));
            List<Way> ways = new ArrayList<>();
            array(routes).forEach(route -> way(route.getAsJsonObject()).ifPresent(ways::add));
            return new HostNetworkState(List.copyOf(found), List.copyOf(ways));
        } catch (JsonParseException | IllegalStateException | UnsupportedOperationException e) {
            throw new IOException("what `ip` prints is not understood: " + e.getMessage(), e);
        }
    }

    private static JsonArray array(String text) {
        return text.isBlank() ? new JsonArray() : JsonParser.parseString(text).getAsJsonArray();
    }

    private static Link link(JsonObject link) {
        JsonObject info = object(link, "linkinfo");
        List<String> addresses = new ArrayList<>();
        if (link.get("addr_info") instanceof JsonArray all) {
            all.forEach(one -> addresses.add(text(one.getAsJsonObject(), "local")));
        }
        JsonElement flags = link.get("flags");
        return new Link(number(link, "ifindex"), text(link, "ifname"), number(link, "mtu"),
                flags instanceof JsonArray all && all.toString().contains("\"UP\""), text(link, "master"),
                text(object(info, "info_slave_data"), "hairpin").equals("true"),
                number(object(info, "info_data"), "nf_call_iptables") == 1, List.copyOf(addresses));
    }

    private static Optional<Way> way(JsonObject route) {
        String to = text(route, "dst");
        boolean ordinary = !route.has("type") || text(route, "type").equals("unicast");
        return ordinary
                ? AddressRange.parse(to.equals("default") ? "0.0.0.0/0" : to)
                        .map(range -> new Way(range, text(route, "dev"), text(route, "prefsrc"), !route.has("table")))
                : Optional.empty();
    }

    private static JsonObject object(JsonObject parent, String name) {
        return parent.get(name) instanceof JsonObject found ? found : new JsonObject();
    }

    private static String text(JsonObject parent, String name) {
        return parent.has(name) ? parent.get(name).getAsString() : "";
    }

    private static int number(JsonObject parent, String name) {
        return parent.has(name) ? parent.get(name).getAsInt() : 0;
    }

    Optional<Link> link(String name) {
        return links.stream().filter(link -> link.name().equals(name)).findFirst();
    }

    /** How large packets in the mesh may be, so that each fits into one of the network between those nodes. */
    int meshMtu(List<String> peers) {
        List<AddressRange> places = peers.stream().flatMap(peer -> AddressRange.parse(peer).stream()).toList();
        int underlay = (places.isEmpty() ? List.of(new AddressRange(0, 0)) : places).stream()
                .flatMap(place -> wayTo(place).flatMap(way -> link(way.device())).stream())
                .mapToInt(Link::mtu)
                .min()
                .orElse(USUAL_MTU);
        return Math.clamp(underlay - OVERHEAD, SMALLEST_MTU, LARGEST_MTU);
    }

    private Optional<Way> wayTo(AddressRange place) {
        return routes.stream()
                .filter(way -> way.main() && way.to().contains(place))
                .max(Comparator.comparingInt(way -> way.to().prefix()));
    }

    /** What the machine reaches without Mure, whose interfaces begin with the same letters. */
    List<Way> foreign() {
        return routes.stream()
                .filter(way -> way.to().prefix() >= SHORTEST_PREFIX && !isOurs(way.device()))
                .toList();
    }

    /** Whether what goes there stays with Mure, or on this machine. */
    static boolean isOurs(String device) {
        return device.startsWith("mure-") || device.equals("lo");
    }

    /** The machine's own addresses outside of networks; when they change, WireGuard has to be told anew where others are. */
    List<String> ownAddresses() {
        return links.stream()
                .filter(link -> !link.name().startsWith("mure-") && link.master().isEmpty())
                .flatMap(link -> link.addresses().stream())
                .sorted()
                .toList();
    }
}
