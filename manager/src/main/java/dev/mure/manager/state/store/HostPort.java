package dev.mure.manager.state.store;

import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import java.util.Comparator;

/**
 * A port on a node that one task or service holds exclusively.
 *
 * @param protocol TCP or UDP
 * @param number 1 to 65535
 */
public record HostPort(PortConfig.Protocol protocol, int number) implements Comparable<HostPort> {

    private static final Comparator<HostPort> ORDER =
            Comparator.comparing(HostPort::protocol).thenComparingInt(HostPort::number);

    /** Returns the port that is published on a task's own node. */
    public static HostPort of(PortConfig port) {
        return of(port.getProtocol(), port.getPublishedPort());
    }

    /** Returns the port that is published on every node. */
    public static HostPort of(IngressPort port) {
        return of(port.getProtocol(), port.getPublishedPort());
    }

    private static HostPort of(PortConfig.Protocol protocol, int number) {
        boolean isUdp = protocol == PortConfig.Protocol.UDP;
        return new HostPort(isUdp ? PortConfig.Protocol.UDP : PortConfig.Protocol.TCP, number);
    }

    @Override
    public int compareTo(HostPort other) {
        return ORDER.compare(this, other);
    }
}
