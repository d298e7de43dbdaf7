package dev.mure.agent.traffic.ports;

import dev.mure.agent.network.NodeNetworks;
import dev.mure.agent.network.PortRules;
import dev.mure.node.PortScopes;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the IP addresses of this host. */
public final class LocalAddresses {

    private static final Logger log = LoggerFactory.getLogger(LocalAddresses.class);

    /**
     * The agent's DNS server needs its port on the mesh interface for itself, and no client connects to the hairpin
     * interface.
     */
    private static final Set<String> EXCLUDED_INTERFACES =
            Set.of(NodeNetworks.MESH_INTERFACE, PortRules.HAIRPIN_INTERFACE);

    private LocalAddresses() {}

    /**
     * Resolves an IP address or an interface name to this host's addresses; to none if it does not belong to this host.
     * An empty string resolves to all addresses, and {@code 0.0.0.0} to those of IPv4.
     */
    public static List<InetAddress> of(String addressOrInterface) {
        if (addressOrInterface.isEmpty()) {
            return all();
        }
        if (addressOrInterface.equals(PortScopes.ALL_IPV4)) {
            return all().stream().filter(Inet4Address.class::isInstance).toList();
        }
        try {
            InetAddress address = InetAddress.ofLiteral(addressOrInterface);
            return address.isLoopbackAddress() || address.isAnyLocalAddress()
                    || NetworkInterface.getByInetAddress(address) != null ? List.of(address) : List.of();
        } catch (IllegalArgumentException e) {
            return ofInterface(addressOrInterface);
        } catch (SocketException e) {
            log.debug("Cannot look up {}", addressOrInterface, e);
            return List.of();
        }
    }

    private static List<InetAddress> all() {
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(networkInterface -> !EXCLUDED_INTERFACES.contains(networkInterface.getName()))
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address -> !isIpv6LinkLocal(address))
                    .toList();
        } catch (SocketException e) {
            log.debug("Cannot list network interfaces", e);
            return List.of();
        }
    }

    /**
     * These addresses are skipped: no client uses them to reach a service, and every engine bridge has one, which
     * cannot be bound at first.
     */
    private static boolean isIpv6LinkLocal(InetAddress address) {
        return address instanceof Inet6Address && address.isLinkLocalAddress();
    }

    private static List<InetAddress> ofInterface(String name) {
        try {
            NetworkInterface networkInterface = NetworkInterface.getByName(name);
            return networkInterface == null ? List.of() : networkInterface.inetAddresses().toList();
        } catch (SocketException e) {
            log.debug("Cannot look up {}", name, e);
            return List.of();
        }
    }
}
