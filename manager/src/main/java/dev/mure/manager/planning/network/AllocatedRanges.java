package dev.mure.manager.planning.network;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.v1.Cluster;
import dev.mure.v1.MachineRange;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Tracks the address ranges that are in use in a cluster, and finds free ranges. */
public final class AllocatedRanges {

    /**
     * A range that is in use.
     *
     * @param description the human-readable range and owner, for example {@code 10.80.4.0/22 (eth0) on h2}
     */
    public record Allocation(AddressRange range, String description) {}

    /** The pools to allocate from, in order. Some companies use all of 10.0.0.0/8, so there are fallbacks. */
    private static final List<AddressRange> POOLS =
            Stream.of("10.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16").map(AllocatedRanges::parseRange).toList();
    private static final int NETWORK_PREFIX = 18;
    private static final int MESH_PREFIX = 20;
    private static final int RESERVED_LARGE_RANGES = 8;
    private static final List<Allocation> SPECIAL_PURPOSE =
            List.of(new Allocation(parseRange("0.0.0.0/8"), "0.0.0.0/8, which is not routable"),
                    new Allocation(parseRange("127.0.0.0/8"), "127.0.0.0/8, the loopback range"),
                    new Allocation(parseRange("169.254.0.0/16"), "169.254.0.0/16, the link-local range"),
                    new Allocation(parseRange("224.0.0.0/3"), "224.0.0.0/3, the multicast and reserved range"));

    private final List<Allocation> allocations;

    private AllocatedRanges(List<Allocation> allocations) {
        this.allocations = allocations;
    }

    public static AllocatedRanges of(ClusterState state) {
        List<Allocation> allocations = new ArrayList<>(SPECIAL_PURPOSE);
        for (NamedObject network : state.objects(NamedObject.KindCase.NETWORK)) {
            AddressRange.parse(network.getNetwork().getSubnet())
                    .ifPresent(range -> allocations.add(new Allocation(range, range + " of network " + network.getName()
                            + (network.getSuperseded() ? ", which is removed once its last task has stopped" : ""))));
        }
        state.cluster().map(Cluster::getMeshSubnet).flatMap(AddressRange::parse)
                .ifPresent(
                        range -> allocations.add(new Allocation(range, range + ", used for node-to-node traffic")));
        state.nodes().forEach(node -> allocations.addAll(ofHost(node)));
        return new AllocatedRanges(allocations);
    }

    /**
     * Returns the ranges to which a node's host has its own routes. A default route does not count, because every more
     * specific route takes precedence over it.
     */
    static List<Allocation> ofHost(Node node) {
        List<Allocation> allocations = new ArrayList<>();
        for (MachineRange range : node.getDescription().getNetworks().getRangesList()) {
            AddressRange.parse(range.getSubnet())
                    .filter(parsed -> parsed.prefix() > 0)
                    .ifPresent(parsed -> allocations.add(new Allocation(parsed,
                            parsed + " (" + range.getInterface() + ") on " + node.getName())));
        }
        return allocations;
    }

    /** Returns a copy with one more allocated range. */
    public AllocatedRanges with(AddressRange range, String description) {
        return new AllocatedRanges(
                Stream.concat(Stream.of(new Allocation(range, description)), allocations.stream()).toList());
    }

    /** Returns an allocation that overlaps the range, if any. */
    public Optional<Allocation> overlapping(AddressRange range) {
        return allocations.stream().filter(allocation -> allocation.range().overlaps(range)).findFirst();
    }

    /** Returns the first free range for a network. */
    public Optional<AddressRange> freeForNetwork() {
        return free(NETWORK_PREFIX).findFirst();
    }

    /**
     * Returns the first free large range for an attachable network; empty if only those reserved for smaller networks
     * remain.
     */
    public Optional<AddressRange> freeForAttachable() {
        List<AddressRange> free = free(SubnetLayout.ATTACHABLE_PREFIX).limit(RESERVED_LARGE_RANGES + 1).toList();
        return free.size() > RESERVED_LARGE_RANGES ? Optional.of(free.getFirst()) : Optional.empty();
    }

    private Stream<AddressRange> free(int prefix) {
        return POOLS.stream().flatMap(pool -> subnets(pool, prefix, false)).filter(this::isFree);
    }

    /**
     * Returns a free range for the mesh, searching from the end of each pool so that the ranges of networks stay
     * contiguous.
     */
    public Optional<AddressRange> freeForMesh() {
        return POOLS.stream().flatMap(pool -> subnets(pool, MESH_PREFIX, true)).filter(this::isFree).findFirst();
    }

    private boolean isFree(AddressRange range) {
        return overlapping(range).isEmpty();
    }

    private static Stream<AddressRange> subnets(AddressRange pool, int prefix, boolean fromEnd) {
        int count = 1 << (prefix - pool.prefix());
        return IntStream.range(0, count).mapToObj(i -> pool.subnet(prefix, fromEnd ? count - 1 - i : i));
    }

    private static AddressRange parseRange(String text) {
        return AddressRange.parse(text).orElseThrow();
    }
}
