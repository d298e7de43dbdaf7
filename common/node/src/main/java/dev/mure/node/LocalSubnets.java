package dev.mure.node;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Optional;

/** Finds the subnets that are directly attached to this host's interfaces. IPv4 only. */
public final class LocalSubnets {

    private LocalSubnets() {}

    /** Returns the local subnet that contains the address; empty if there is none. */
    public static Optional<AddressRange> of(InetAddress address) {
        try {
            Optional<AddressRange> target = AddressRange.parse(address.getHostAddress());
            return NetworkInterface.networkInterfaces()
                    .flatMap(networkInterface -> networkInterface.getInterfaceAddresses().stream())
                    .flatMap(interfaceAddress -> AddressRange
                            .parse(interfaceAddress.getAddress().getHostAddress() + "/"
                                    + interfaceAddress.getNetworkPrefixLength())
                            .stream())
                    .filter(range -> target.filter(range::contains).isPresent())
                    .findFirst();
        } catch (SocketException e) {
            return Optional.empty();
        }
    }
}
