package dev.mure.spec.placement;

import dev.mure.node.AddressRange;
import dev.mure.node.NodeAddress;
import dev.mure.v1.Node;
import java.net.InetAddress;
import java.util.Optional;

/** Determines a node's IP address, as shown by Docker's API and compared by the {@code node.ip} constraint. */
public final class NodeIp {

    private NodeIp() {}

    /** Returns the host that the node advertises, or an empty string if the node accepts no connections. */
    public static String of(Node node) {
        String address =
                node.hasManager() ? node.getManager().getGrpcAddress() : node.getDescription().getTrafficAddress();
        return NodeAddress.parse(address).map(NodeAddress::host).orElse("");
    }

    static boolean isAddressOrRange(String text) {
        return NodeAddress.isIp(text) || AddressRange.parse(text).isPresent();
    }

    /**
     * True if a node's address equals the expected address or lies in the expected range. A host name never matches.
     */
    static boolean matches(String actual, String expected) {
        Optional<AddressRange> range = AddressRange.parse(expected);
        if (range.isPresent()) {
            return AddressRange.parse(actual).filter(range.get()::contains).isPresent();
        }
        return actual.contains(":") && NodeAddress.isIp(actual)
                && InetAddress.ofLiteral(actual).equals(InetAddress.ofLiteral(expected));
    }
}
