package dev.mure.spec;

import dev.mure.node.AddressRange;
import dev.mure.node.NodeAddress;
import dev.mure.v1.Node;
import java.net.InetAddress;
import java.util.Optional;

/** The address of a node, as Docker's API shows it and the constraint {@code node.ip} compares it. */
public final class NodeIp {

    private NodeIp() {}

    /** Returns the host that the node advertises, or an empty text if it accepts no connections. */
    public static String of(Node node) {
        String address =
                node.hasManager() ? node.getManager().getGrpcAddress() : node.getDescription().getTrafficAddress();
        return NodeAddress.parse(address).map(NodeAddress::host).orElse("");
    }

    static boolean isAddressOrRange(String text) {
        return NodeAddress.isIp(text) || AddressRange.parse(text).isPresent();
    }

    /** Tells whether a node's address is the wanted one, or in the wanted range. A host name matches nothing. */
    static boolean matches(String actual, String wanted) {
        Optional<AddressRange> range = AddressRange.parse(wanted);
        if (range.isPresent()) {
            return AddressRange.parse(actual).filter(range.get()::contains).isPresent();
        }
        return actual.contains(":") && NodeAddress.isIp(actual)
                && InetAddress.ofLiteral(actual).equals(InetAddress.ofLiteral(wanted));
    }
}
