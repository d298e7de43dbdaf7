package dev.mure.node;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;

/** Determines the address at which other hosts can reach this host. */
public final class LocalAddress {

    private LocalAddress() {}

    /**
     * Returns the source address that this host uses to reach the remote address, without brackets. Sends no packets,
     * but may block on name resolution.
     *
     * @throws IOException if there is no route
     */
    public static String towards(NodeAddress remote) throws IOException {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(remote.resolve().getFirst());
            return format(socket.getLocalAddress());
        }
    }

    /** True if the host resolves to a loopback address. May block on name resolution. */
    public static boolean isLoopback(String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /**
     * Formats an address without its zone, which has a different name on other hosts, and with a run of IPv6 zeros
     * compressed.
     */
    private static String format(InetAddress address) {
        String text = address.getHostAddress().replaceFirst("%.*", "");
        return address instanceof Inet4Address ? text : text.replaceFirst("(?:(?:^|:)0){2,}(?::|$)", "::");
    }
}
