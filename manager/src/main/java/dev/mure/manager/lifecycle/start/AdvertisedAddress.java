package dev.mure.manager.lifecycle.start;

import dev.mure.node.NodeAddress;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The address at which others reach a manager that was not told one. */
public final class AdvertisedAddress {

    public static final String LOOPBACK = "127.0.0.1";
    private static final String EVERYWHERE = "0.0.0.0";

    private AdvertisedAddress() {}

    /**
     * Of the first manager of a cluster, who knows nobody: the machine's one address. Loopback if it has no network.
     *
     * @throws UsageException with a line that lists them if there are several
     */
    public static String among(List<NetworkLink> links) throws UsageException {
        for (NetworkLink.Kind kind : List.of(NetworkLink.Kind.HARDWARE, NetworkLink.Kind.VIRTUAL)) {
            for (Predicate<InetAddress> family : List.<Predicate<InetAddress>>of(Inet4Address.class::isInstance,
                    address -> !(address instanceof Inet4Address))) {
                Map<String, String> found = new TreeMap<>();
                links.stream().filter(link -> link.kind() == kind)
                        .forEach(link -> link.addresses().stream().filter(family)
                                .forEach(address -> found.put(text(address), link.name())));
                if (found.size() > 1) {
                    throw new UsageException("this machine has several addresses, " + found.entrySet().stream()
                            .map(one -> one.getKey() + " (" + one.getValue() + ")").collect(Collectors.joining(", "))
                            + ": add --advertise with the one at which the other machines reach it");
                }
                if (!found.isEmpty()) {
                    return found.keySet().iterator().next();
                }
            }
        }
        return LOOPBACK;
    }

    /**
     * What a user gave as a host.
     *
     * @throws UsageException if it is none
     */
    public static Optional<String> given(String option, Optional<String> value) throws UsageException {
        if (value.isPresent() && NodeAddress.host(value.get()).isEmpty()) {
            throw new UsageException(
                    option + " " + value.get() + " is no host: give a name or an address without a"
                            + " port, for example 10.0.0.1");
        }
        return value.flatMap(NodeAddress::host);
    }

    static boolean isLoopback(String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** Where a manager listens that was told nothing else: nobody else gets in where nobody else is to reach it. */
    public static String bindHost(String advertise) {
        return isLoopback(advertise) ? advertise : EVERYWHERE;
    }

    /** Refuses a host that nobody could reach; the manager itself talks to this one as well. */
    public static void requireFound(String host) throws UsageException {
        try {
            if (InetAddress.getByName(host).isAnyLocalAddress()) {
                throw new UsageException(
                        "--advertise " + host + " stands for all addresses: name the one at which the"
                                + " other machines reach this one");
            }
        } catch (UnknownHostException e) {
            throw new UsageException(
                    "--advertise " + host + " is not known on this machine: give an address or a name that is");
        }
    }

    /** Of a manager that joins others: the address from which it talks to them. Nothing is sent. */
    public static Optional<String> towards(List<String> managers) {
        for (String manager : managers) {
            Optional<NodeAddress> address = NodeAddress.parse(manager);
            if (address.isPresent()) {
                try (DatagramSocket socket = new DatagramSocket()) {
                    socket.connect(address.get().lookUp().getFirst());
                    return Optional.of(text(socket.getLocalAddress()));
                } catch (IOException e) {
                    // Another one may be known here, and have a way to it.
                }
            }
        }
        return Optional.empty();
    }

    /** Without the interface, which has another name elsewhere, and of IPv6 without the zeros that nobody writes. */
    private static String text(InetAddress address) {
        String text = address.getHostAddress().replaceFirst("%.*", "");
        return address instanceof Inet4Address ? text : text.replaceFirst("(?:(?:^|:)0){2,}(?::|$)", "::");
    }
}
