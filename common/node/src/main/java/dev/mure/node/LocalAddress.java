package dev.mure.node;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;

/** At which address others reach this machine. */
public final class LocalAddress {

    private LocalAddress() {}

    /**
     * The one from which it reaches another one, without brackets. Nothing is sent. May block while a name is looked up.
     *
     * @throws IOException if there is no way
     */
    public static String towards(NodeAddress other) throws IOException {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(other.lookUp().getFirst());
            return text(socket.getLocalAddress());
        }
    }

    /** Whether only this machine gets there. May block while a name is looked up. */
    public static boolean isLoopback(String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** Without the interface, which has another name elsewhere, and of IPv6 without the zeros that nobody writes. */
    private static String text(InetAddress address) {
        String text = address.getHostAddress().replaceFirst("%.*", "");
        return address instanceof Inet4Address ? text : text.replaceFirst("(?:(?:^|:)0){2,}(?::|$)", "::");
    }
}
