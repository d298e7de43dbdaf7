package dev.mure.spec;

import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Tracks the ports that services publish. As in Docker, an ingress port excludes every other use of its number, whereas
 * services may share a host-mode port because the scheduler keeps their tasks apart.
 */
public final class PortClaims {

    /**
     * A port that another service already publishes.
     *
     * @param holder the name of that service
     * @param message the error message, in Docker's wording
     */
    public record Conflict(int number, String holder, String message) {}

    private record Port(boolean udp, int number) {
        static Port of(PortConfig.Protocol protocol, int number) {
            return new Port(protocol == PortConfig.Protocol.UDP, number);
        }
    }

    private final Map<Port, String> ingress = new HashMap<>();
    private final Map<Port, String> host = new HashMap<>();

    public void add(String service, List<IngressPort> ingressPorts, List<PortConfig> hostPorts) {
        ingressPorts.forEach(port -> ingress.put(Port.of(port.getProtocol(), port.getPublishedPort()), service));
        hostPorts.forEach(port -> host.put(Port.of(port.getProtocol(), port.getPublishedPort()), service));
    }

    /** True if any service publishes the port, in either mode. */
    public boolean contains(PortConfig.Protocol protocol, int number) {
        Port port = Port.of(protocol, number);
        return ingress.containsKey(port) || host.containsKey(port);
    }

    /** Returns the conflicts that an additional service with these ports would have. */
    public List<Conflict> conflicts(List<IngressPort> ingressPorts, List<PortConfig> hostPorts) {
        Stream<Optional<Conflict>> hostConflicts = hostPorts.stream()
                .map(port -> Port.of(port.getProtocol(), port.getPublishedPort()))
                .map(port -> conflict(port, ingress, "an ingress port"));
        Stream<Optional<Conflict>> ingressConflicts = ingressPorts.stream()
                .map(port -> Port.of(port.getProtocol(), port.getPublishedPort()))
                .map(port -> conflict(port, ingress, "an ingress port")
                        .or(() -> conflict(port, host, "a host-published port")));
        return Stream.concat(hostConflicts, ingressConflicts).flatMap(Optional::stream).toList();
    }

    private static Optional<Conflict> conflict(Port port, Map<Port, String> holders, String use) {
        return Optional.ofNullable(holders.get(port)).filter(_ -> port.number() != 0)
                .map(holder -> new Conflict(port.number(), holder,
                        ServiceMessage.port(port.number()) + (port.udp() ? "/udp" : "")
                                + " is already in use by service " + holder + " as " + use));
    }
}
