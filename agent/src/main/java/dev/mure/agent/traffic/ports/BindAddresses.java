package dev.mure.agent.traffic.ports;

import dev.mure.node.PortScopes;
import dev.mure.v1.ClosedPort;
import io.netty.channel.socket.SocketProtocolFamily;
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
import org.jspecify.annotations.Nullable;

/** Computes the addresses to bind for the published ports. Pure. */
public final class BindAddresses {

    /** Most hosts already run their own DNS servers, each bound to a specific address. */
    private static final int DNS_PORT = 53;

    private BindAddresses() {}

    /**
     * A binding that failed.
     *
     * @param inUse true if another process uses the port at that address
     */
    record BindFailure(Binding binding, String reason, boolean inUse) {}

    /** Returns the ports to report as closed, sorted by number. */
    static List<ClosedPort> closedPorts(Set<Binding> open, List<BindFailure> failed) {
        Map<PublishedPort, List<Binding>> openByPort = open.stream().collect(Collectors.groupingBy(Binding::port));
        return failed.stream().collect(Collectors.groupingBy(item -> item.binding.port)).entrySet().stream()
                .flatMap(port -> closedPorts(port.getKey(), openByPort.getOrDefault(port.getKey(), List.of()),
                        port.getValue()).stream())
                .sorted(Comparator.comparingInt(ClosedPort::getNumber).thenComparing(ClosedPort::getProtocol))
                .toList();
    }

    private static Optional<ClosedPort> closedPorts(PublishedPort port, List<Binding> open, List<BindFailure> failed) {
        // Only an IPv4 binding counts: a process that binds all IPv4 addresses still leaves the IPv6 ones to the agent.
        if (port.number() == DNS_PORT && open.stream().anyMatch(Binding::isIpv4)) {
            return Optional.empty();
        }
        // An address that cannot be bound for another reason, such as a tentative one, takes no traffic anyway.
        List<BindFailure> relevant = failed.stream().filter(item -> item.inUse || open.isEmpty())
                .sorted(Comparator.comparing((BindFailure item) -> !item.inUse)
                        .thenComparing(item -> item.binding.host()))
                .toList();
        return relevant.stream().findFirst().map(first -> ClosedPort.newBuilder()
                .setProtocol(port.protocol())
                .setNumber(port.number())
                .setReason(first.reason)
                .addAllAddresses(
                        open.isEmpty() ? List.of() : relevant.stream().map(item -> item.binding.host()).toList())
                .build());
    }

    /** Returns the configured bind addresses and interfaces that this host does not have, sorted. */
    static List<String> missingAddresses(Set<PublishedPort> ports, Set<Binding> desired) {
        Set<PublishedPort> boundPorts = desired.stream().map(Binding::port).collect(Collectors.toSet());
        return ports.stream().filter(port -> !port.bindAddress().isEmpty() && !boundPorts.contains(port))
                .map(PublishedPort::bindAddress).distinct().sorted().toList();
    }

    /**
     * One port at one listen address.
     *
     * @param address empty for all addresses of its {@linkplain #family family}
     */
    public record Binding(PublishedPort port, Optional<InetAddress> address) {

        private boolean isIpv4() {
            return address.filter(Inet6Address.class::isInstance).isEmpty();
        }

        private String host() {
            return address.map(InetAddress::getHostAddress).orElse("");
        }

        /** Null for both families. Java's default socket accepts IPv6 even if it is bound to {@code 0.0.0.0}. */
        public @Nullable SocketProtocolFamily family() {
            return port.bindAddress().equals(PortScopes.ALL_IPV4) ? SocketProtocolFamily.INET : null;
        }

        public InetSocketAddress socketAddress() {
            return address.map(item -> new InetSocketAddress(item, port.number()))
                    .orElseGet(() -> new InetSocketAddress(port.number()));
        }

        @Override
        public String toString() {
            return PortScopes.coversIpv4(port.bindAddress()) && address.isPresent()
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
    static Set<Binding> desiredBindings(Set<PublishedPort> ports, Function<String, List<InetAddress>> addresses) {
        Map<String, List<InetAddress>> resolved = new HashMap<>();
        Set<Binding> desired = new HashSet<>();
        for (PublishedPort port : ports) {
            if (PortScopes.coversIpv4(port.bindAddress()) && !needsPerAddressBinding(port)) {
                desired.add(new Binding(port, Optional.empty()));
            } else {
                resolved.computeIfAbsent(port.bindAddress(), addresses)
                        .forEach(address -> desired.add(new Binding(port, Optional.of(address))));
            }
        }
        return desired;
    }

    /**
     * UDP and DNS ports are bound per address: a wildcard socket replies from a source address that the kernel chooses,
     * which may differ from the address that the client sent to.
     */
    private static boolean needsPerAddressBinding(PublishedPort port) {
        return port.isUdp() || port.number() == DNS_PORT;
    }
}
