package dev.mure.agent.traffic.ports;

import dev.mure.agent.network.NodeNetworks;
import dev.mure.agent.network.PortRules;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The addresses of this machine. */
public final class LocalAddresses {

    private static final Logger log = LoggerFactory.getLogger(LocalAddresses.class);

    /** Where the agent answers tasks that ask for names, nobody else is to have the port; and at the other one nobody asks. */
    private static final Set<String> LEFT_OUT = Set.of(NodeNetworks.MESH_INTERFACE, PortRules.LOOP_INTERFACE);

    private LocalAddresses() {}

    /** What an IP address or the name of an interface means here; nothing if it is another machine's. Empty: all that it has. */
    public static List<InetAddress> of(String text) {
        if (text.isEmpty()) {
            return all();
        }
        try {
            InetAddress address = InetAddress.ofLiteral(text);
            return address.isLoopbackAddress() || address.isAnyLocalAddress()
                    || NetworkInterface.getByInetAddress(address) != null ? List.of(address) : List.of();
        } catch (IllegalArgumentException e) {
            return ofInterface(text);
        } catch (SocketException e) {
            log.debug("{} can't be looked up", text, e);
            return List.of();
        }
    }

    private static List<InetAddress> all() {
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(found -> !LEFT_OUT.contains(found.getName()))
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address -> !isOfALink(address))
                    .toList();
        } catch (SocketException e) {
            log.debug("Interfaces can't be looked up", e);
            return List.of();
        }
    }

    /** Nobody calls a service there, and each bridge of an engine has one, which can't be used at first. */
    private static boolean isOfALink(InetAddress address) {
        return address instanceof Inet6Address && address.isLinkLocalAddress();
    }

    private static List<InetAddress> ofInterface(String name) {
        try {
            NetworkInterface found = NetworkInterface.getByName(name);
            return found == null ? List.of() : found.inetAddresses().toList();
        } catch (SocketException e) {
            log.debug("{} can't be looked up", name, e);
            return List.of();
        }
    }
}
