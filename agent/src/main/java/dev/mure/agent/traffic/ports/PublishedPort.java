package dev.mure.agent.traffic.ports;

import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.PortConfig.Protocol;

/**
 * A port on which the nodes accept traffic for a service.
 *
 * @param protocol TCP or UDP
 * @param bindAddress an IP address or an interface name; empty for all addresses
 * @param preservesClientAddress true if the tasks must see the clients' source addresses
 * @param servesDomains true for one of the {@link HttpPorts}, which belong to no single service
 */
public record PublishedPort(PortConfig.Protocol protocol, String bindAddress, int number,
        boolean preservesClientAddress, boolean servesDomains) {
    public PublishedPort(PortConfig.Protocol protocol, String bindAddress, int number, boolean preservesClientAddress) {
        this(protocol, bindAddress, number, preservesClientAddress, false);
    }

    static PublishedPort of(IngressPort port) {
        return new PublishedPort(port.getProtocol() == Protocol.UDP ? Protocol.UDP : Protocol.TCP, port.getOnlyAt(),
                port.getPublishedPort(), port.getClientAddressKept());
    }

    public boolean isUdp() {
        return protocol == Protocol.UDP;
    }

    @Override
    public String toString() {
        return number + (isUdp() ? "/udp" : "") + (bindAddress.isEmpty() ? "" : " at " + bindAddress);
    }
}
