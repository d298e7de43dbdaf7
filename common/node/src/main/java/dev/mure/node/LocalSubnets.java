package dev.mure.node;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Optional;

/** What this machine reaches by its own interfaces, without a gateway. IPv4 only. */
public final class LocalSubnets {

    private LocalSubnets() {}

    /** The range that an address shares with one of this machine; empty if it is elsewhere. */
    public static Optional<AddressRange> of(InetAddress address) {
        try {
            Optional<AddressRange> wanted = AddressRange.parse(address.getHostAddress());
            return NetworkInterface.networkInterfaces()
                    .flatMap(found -> found.getInterfaceAddresses().stream())
                    .flatMap(own -> AddressRange
                            .parse(own.getAddress().getHostAddress() + "/" + own.getNetworkPrefixLength()).stream())
                    .filter(range -> wanted.filter(range::contains).isPresent())
                    .findFirst();
        } catch (SocketException e) {
            return Optional.empty();
        }
    }
}
