package dev.mure.agent.traffic.ports;

import dev.mure.v1.ClosedPort;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Computes the addresses to bind for the published ports. Pure. */
public final class BindAddresses {

    /** Most hosts already run their own DNS servers, each bound to a specific address. */
    private static final int NAMES = 53;

    private BindAddresses() {}

    /**
     * A binding that failed.
     *
     * @param inUse true if another process uses the port at that address
     */
    record Failed(Opening opening, String reason, boolean held) {}

    /** Returns the ports to report as closed, sorted by number. */
    static List<ClosedPort> closed(Set<Opening> open, List<Failed> failed) {
        Map<PublishedPort, List<Opening>> answering = open.stream().collect(Collectors.groupingBy(Opening::port));
        return failed.stream().collect(Collectors.groupingBy(one -> one.opening.port)).entrySet().stream()
                .flatMap(port -> closed(port.getKey(), answering.getOrDefault(port.getKey(), List.of()),
                        port.getValue()).stream())
                .sorted(Comparator.comparingInt(ClosedPort::getNumber).thenComparing(ClosedPort::getProtocol))
                .toList();
    }

    private static Optional<ClosedPort> closed(PublishedPort port, List<Opening> open, List<Failed> failed) {
        // Only an IPv4 binding counts: a process that binds all IPv4 addresses still leaves the IPv6 ones to the agent.
        if (port.number() == NAMES && open.stream().anyMatch(Opening::isIpv4)) {
            return Optional.empty();
        }
        // An address that cannot be bound for another reason, such as a tentative one, takes no traffic anyway.
        List<Failed> relevant = failed.stream().filter(one -> one.held || open.isEmpty())
                .sorted(Comparator.comparing((Failed one) -> !one.held).thenComparing(one -> one.opening.host()))
                .toList();
        return relevant.stream().findFirst().map(first -> ClosedPort.newBuilder()
                .setProtocol(port.protocol())
                .setNumber(port.number())
                .setReason(first.reason)
                .addAllAddresses(open.isEmpty() ? List.of() : relevant.stream().map(one -> one.opening.host()).toList())
                .build());
    }

    /** Returns the configured bind addresses and interfaces that this host does not have, sorted. */
    static List<String> missingAddresses(Set<PublishedPort> ports, Set<Opening> wanted) {
        Set<PublishedPort> found = wanted.stream().map(Opening::port).collect(Collectors.toSet());
        return ports.stream().filter(port -> !port.onlyAt().isEmpty() && !found.contains(port))
                .map(PublishedPort::onlyAt).distinct().sorted().toList();
    }

    /**
     * One port at one listen address.
     *
     * @param address empty for all addresses
     */
    public record Opening(PublishedPort port, Optional<InetAddress> address) {

        private boolean isIpv4() {
            return address.filter(Inet6Address.class::isInstance).isEmpty();
        }

        private String host() {
            return address.map(InetAddress::getHostAddress).orElse("");
        }

        InetSocketAddress socket() {
            return address.map(one -> new InetSocketAddress(one, port.number()))
                    .orElseGet(() -> new InetSocketAddress(port.number()));
        }

        @Override
        public String toString() {
            return port.onlyAt().isEmpty() && address.isPresent()
                    ? port + " at " + address.get().getHostAddress()
                    : port.toString();
        }
    }

    /**
     * Returns the bindings that the ports need.
     *
     * @param addresses resolves an IP address or an interface name to this host's addresses, or to none if it is
     *     unknown here; an empty string resolves to all addresses
     */
    static Set<Opening> wanted(Set<PublishedPort> ports, Function<String, List<InetAddress>> addresses) {
        Map<String, List<InetAddress>> known = new HashMap<>();
        Set<Opening> wanted = new HashSet<>();
        for (PublishedPort port : ports) {
            if (port.onlyAt().isEmpty() && !needsAddresses(port)) {
                wanted.add(new Opening(port, Optional.empty()));
            } else {
                known.computeIfAbsent(port.onlyAt(), addresses)
                        .forEach(address -> wanted.add(new Opening(port, Optional.of(address))));
            }
        }
        return wanted;
    }

    /**
     * UDP and DNS ports are bound per address: a wildcard socket replies from a source address that the kernel chooses,
     * which may differ from the address that the client sent to.
     */
    private static boolean needsAddresses(PublishedPort port) {
        return port.isUdp() || port.number() == NAMES;
    }
}
