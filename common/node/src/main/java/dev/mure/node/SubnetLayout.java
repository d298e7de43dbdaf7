package dev.mure.node;

import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Divides a network's address range: virtual IPs first, then one equally sized subnet per node, indexed by the node's
 * mesh number. Every node can therefore compute where an address belongs.
 *
 * @param virtualIpPrefix the prefix length of the virtual IP range
 * @param nodePrefix the prefix length of a node's subnet
 */
public record SubnetLayout(AddressRange range, int virtualIpPrefix, int nodePrefix) {

    /** A smaller range cannot hold even a handful of nodes. */
    public static final int MAX_PREFIX = 26;

    /** The smallest range in which an attachable network carries 250 tasks on each of 120 nodes. */
    public static final int LARGE_PREFIX = 16;

    private static final int ATTACHABLE_NODE_PREFIX = 23;
    /** Virtual IPs get a sixteenth of the range, at most a /20. */
    private static final int VIRTUAL_IP_SHARE_BITS = 4;
    private static final int MIN_VIRTUAL_IP_PREFIX = 20;

    /**
     * Creates the layout of a network that has no stored layout. Existing containers have addresses from it, so it must
     * never change.
     */
    public SubnetLayout(AddressRange range) {
        this(range, evenPrefix(range), evenPrefix(range));
    }

    /**
     * Returns the layout of a stored network; empty if the network has no address range.
     *
     * @param nodePrefix 0 if the network has no stored layout
     */
    public static Optional<SubnetLayout> of(String subnet, int virtualIpPrefix, int nodePrefix) {
        return AddressRange.parse(subnet)
                .map(range -> nodePrefix == 0
                        ? new SubnetLayout(range)
                        : new SubnetLayout(range, virtualIpPrefix, nodePrefix));
    }

    /** Returns the layout for a new network that stores its layout. */
    public static SubnetLayout forNew(AddressRange range, boolean attachable) {
        int node = attachable && range.prefix() <= LARGE_PREFIX
                ? Math.min(evenPrefix(range), ATTACHABLE_NODE_PREFIX)
                : evenPrefix(range);
        int virtual = Math.max(range.prefix() + VIRTUAL_IP_SHARE_BITS, MIN_VIRTUAL_IP_PREFIX);
        return new SubnetLayout(range, Math.min(virtual, node), node);
    }

    private static int evenPrefix(AddressRange range) {
        return range.prefix() + (32 - range.prefix()) / 2;
    }

    /** Returns the highest mesh number that has a subnet. */
    public int maxNodes() {
        return (1 << (nodePrefix - range.prefix())) - virtualIpSubnets();
    }

    /** Returns the number of services that can have a virtual IP. */
    public int maxServices() {
        return (int) virtualIps().size() - 2;
    }

    /** Returns the range of virtual IPs; its first and last addresses are not assigned. */
    public AddressRange virtualIps() {
        return range.subnet(virtualIpPrefix, 0);
    }

    public AddressRange nodeSubnet(int meshNumber) {
        if (meshNumber < 1) {
            throw new IllegalArgumentException("invalid node number: " + meshNumber);
        }
        return range.subnet(nodePrefix, virtualIpSubnets() + meshNumber - 1);
    }

    private int virtualIpSubnets() {
        return 1 << (nodePrefix - virtualIpPrefix);
    }

    /** Returns the node's own address in the network. */
    public String gateway(int node) {
        return nodeSubnet(node).address(1);
    }

    /** Returns the half of a node's subnet from which its engine assigns addresses to standalone containers. */
    public AddressRange standaloneRange(int node) {
        AddressRange subnet = nodeSubnet(node);
        return subnet.subnet(subnet.prefix() + 1, 0);
    }

    /**
     * Returns the indexes of the addresses in a node's subnet that are available to tasks.
     *
     * @param attachable true if standalone containers may attach, which reserves half of the subnet for them
     */
    public LongStream taskAddressIndexes(int node, boolean attachable) {
        long size = nodeSubnet(node).size();
        return LongStream.range(attachable ? size / 2 : 2, size - 1);
    }
}
