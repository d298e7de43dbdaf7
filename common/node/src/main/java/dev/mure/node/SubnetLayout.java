package dev.mure.node;

import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Divides the range of a network: virtual IPs first, then equal parts for the nodes, each by its number in the mesh. So
 * every node knows where an address belongs without being told.
 *
 * @param virtualIpPrefix prefix length of the range of virtual IPs
 * @param nodePrefix prefix length of a node's part
 */
public record SubnetLayout(AddressRange range, int virtualIpPrefix, int nodePrefix) {

    /** Smaller ones have no room for a handful of nodes. */
    public static final int LONGEST_PREFIX = 26;

    /** The smallest range in which an attachable network carries 250 tasks on each of 120 nodes. */
    public static final int ATTACHABLE_PREFIX = 16;

    private static final int ATTACHABLE_NODE_PREFIX = 23;
    /** Virtual IPs get a sixteenth of a range, up to a /20. */
    private static final int VIRTUAL_IP_SHARE_BITS = 4;
    private static final int LARGEST_VIRTUAL_IP_PREFIX = 20;

    /** The parts of a network without a stored layout. Containers have addresses by it, so it must never change. */
    public SubnetLayout(AddressRange range) {
        this(range, evenPrefix(range), evenPrefix(range));
    }

    /**
     * Returns the parts of a stored network; empty if it has no range.
     *
     * @param nodePrefix 0 if it has no stored layout
     */
    public static Optional<SubnetLayout> of(String subnet, int virtualIpPrefix, int nodePrefix) {
        return AddressRange.parse(subnet)
                .map(range -> nodePrefix == 0
                        ? new SubnetLayout(range)
                        : new SubnetLayout(range, virtualIpPrefix, nodePrefix));
    }

    /** Returns the parts of a new network that stores its layout. */
    public static SubnetLayout forNew(AddressRange range, boolean attachable) {
        int node = attachable && range.prefix() <= ATTACHABLE_PREFIX
                ? Math.min(evenPrefix(range), ATTACHABLE_NODE_PREFIX)
                : evenPrefix(range);
        int virtual = Math.max(range.prefix() + VIRTUAL_IP_SHARE_BITS, LARGEST_VIRTUAL_IP_PREFIX);
        return new SubnetLayout(range, Math.min(virtual, node), node);
    }

    private static int evenPrefix(AddressRange range) {
        return range.prefix() + (32 - range.prefix()) / 2;
    }

    /** The highest number of a node that has a part. */
    public int nodes() {
        return (1 << (nodePrefix - range.prefix())) - virtualIpParts();
    }

    /** The number of services that can have a virtual IP. */
    public int services() {
        return (int) virtualIps().size() - 2;
    }

    /** Where virtual IPs are; the first and the last address are none. */
    public AddressRange virtualIps() {
        return range.part(virtualIpPrefix, 0);
    }

    public AddressRange ofNode(int number) {
        if (number < 1) {
            throw new IllegalArgumentException("no number of a node: " + number);
        }
        return range.part(nodePrefix, virtualIpParts() + number - 1);
    }

    private int virtualIpParts() {
        return 1 << (nodePrefix - virtualIpPrefix);
    }

    /** The node's own address in the network. */
    public String gateway(int node) {
        return ofNode(node).address(1);
    }

    /** The half of a node's part from which its engine gives addresses to containers that are no tasks. */
    public AddressRange attached(int node) {
        AddressRange part = ofNode(node);
        return part.part(part.prefix() + 1, 0);
    }

    /**
     * What tasks on the node can get.
     *
     * @param attachable whether others may join, who need their half
     */
    public LongStream places(int node, boolean attachable) {
        long size = ofNode(node).size();
        return LongStream.range(attachable ? size / 2 : 2, size - 1);
    }
}
