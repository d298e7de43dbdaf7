package dev.mure.manager.lifecycle.start;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** One of a machine's network interfaces that is up, with the addresses by which others could reach it. */
public record NetworkLink(String name, Kind kind, List<InetAddress> addresses) {

    enum Kind {
        /** Network hardware, or what is built on it: a bond, a VLAN, a bridge with a network card in it. */
        HARDWARE,
        /** Of the machine's own making, but a way out: that of a container, of a VPN. */
        VIRTUAL,
        /** Connects what runs on this machine, as those of container engines. */
        INNER_BRIDGE
    }

    private static final Path SYSTEM = Path.of("/sys/class/net");

    public NetworkLink {
        addresses = List.copyOf(addresses);
    }

    /** Those of this machine, without loopback. */
    public static List<NetworkLink> ofThisMachine() throws SocketException {
        return NetworkInterface.networkInterfaces()
                .filter(NetworkLink::isUp)
                .map(link -> new NetworkLink(link.getName(), kind(link.getName()),
                        link.inetAddresses().filter(NetworkLink::isFoundByOthers).toList()))
                .filter(link -> !link.addresses().isEmpty())
                .toList();
    }

    private static boolean isUp(NetworkInterface link) {
        try {
            return link.isUp();
        } catch (SocketException e) {
            return false;
        }
    }

    private static boolean isFoundByOthers(InetAddress address) {
        return !address.isLoopbackAddress() && !address.isLinkLocalAddress();
    }

    private static Kind kind(String name) {
        if (isHardware(SYSTEM.resolve(name))) {
            return Kind.HARDWARE;
        }
        return Files.exists(SYSTEM.resolve(name).resolve("bridge")) ? Kind.INNER_BRIDGE : Kind.VIRTUAL;
    }

    private static boolean isHardware(Path link) {
        if (Files.exists(link.resolve("device"))) {
            return true;
        }
        try (DirectoryStream<Path> below = Files.newDirectoryStream(link, "lower_*")) {
            for (Path lower : below) {
                if (isHardware(lower)) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            return false;
        }
    }
}
