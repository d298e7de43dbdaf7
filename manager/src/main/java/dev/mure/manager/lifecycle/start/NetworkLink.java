package dev.mure.manager.lifecycle.start;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A network interface of the host that is up, with the addresses at which other hosts could reach it. */
public record NetworkLink(String name, Kind kind, List<InetAddress> addresses) {

    enum Kind {
        /** A physical interface, or one built on it: a bond, a VLAN, or a bridge that contains a network card. */
        HARDWARE,
        /** A virtual interface that leads off the host, such as a container's or a VPN's. */
        VIRTUAL,
        /** A bridge that connects only local workloads, such as a container engine's. */
        INNER_BRIDGE
    }

    private static final Path SYS_CLASS_NET = Path.of("/sys/class/net");

    public NetworkLink {
        addresses = List.copyOf(addresses);
    }

    /** Returns this host's interfaces, without loopback. */
    public static List<NetworkLink> ofThisHost() throws SocketException {
        return NetworkInterface.networkInterfaces()
                .filter(NetworkLink::isUp)
                .map(link -> new NetworkLink(link.getName(), classify(link.getName()),
                        link.inetAddresses().filter(NetworkLink::isRoutable).toList()))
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

    private static boolean isRoutable(InetAddress address) {
        return !address.isLoopbackAddress() && !address.isLinkLocalAddress();
    }

    private static Kind classify(String name) {
        if (isHardware(SYS_CLASS_NET.resolve(name))) {
            return Kind.HARDWARE;
        }
        return Files.exists(SYS_CLASS_NET.resolve(name).resolve("bridge")) ? Kind.INNER_BRIDGE : Kind.VIRTUAL;
    }

    private static boolean isHardware(Path link) {
        if (Files.exists(link.resolve("device"))) {
            return true;
        }
        try (DirectoryStream<Path> lowerLinks = Files.newDirectoryStream(link, "lower_*")) {
            for (Path lower : lowerLinks) {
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
