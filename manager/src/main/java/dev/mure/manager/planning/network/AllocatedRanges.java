package dev.mure.manager.planning.network;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.AddressRange;
import dev.mure.node.NodeAddress;
import dev.mure.node.SubnetLayout;
import dev.mure.spec.AddressPool;
import dev.mure.v1.Cluster;
import dev.mure.v1.MachineRange;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Tracks the address ranges that are in use in a cluster, and finds free ranges. */
public final class AllocatedRanges {

    /**
     * A range that is in use.
     *
     * @param description the human-readable range and owner, for example {@code 10.80.4.0/22 (eth0) on h2}
     */
    public record Allocation(AddressRange range, String description) {}

    private static final int RESERVED_LARGE_RANGES = 8;
    private static final List<Allocation> SPECIAL_PURPOSE =
            List.of(new Allocation(parseRange("0.0.0.0/8"), "0.0.0.0/8, which is not routable"),
                    new Allocation(parseRange("127.0.0.0/8"), "127.0.0.0/8, the loopback range"),
                    new Allocation(parseRange("169.254.0.0/16"), "169.254.0.0/16, the link-local range"),
                    new Allocation(parseRange("224.0.0.0/3"), "224.0.0.0/3, the multicast and reserved range"));

    private final ClusterState state;
    private final AddressPool pool;
    private final List<Allocation> allocations;
    private final String mesh;

    private AllocatedRanges(ClusterState state, AddressPool pool, List<Allocation> allocations, String mesh) {
        this.state = state;
        this.pool = pool;
        this.allocations = allocations;
        this.mesh = mesh;
    }

    public static AllocatedRanges of(ClusterState state) {
        return of(state, AddressPool.of(state.cluster().orElseGet(Cluster::getDefaultInstance).getAddressPool()));
    }

    public static AllocatedRanges of(ClusterState state, AddressPool pool) {
        List<Allocation> allocations = new ArrayList<>(SPECIAL_PURPOSE);
        for (NamedObject network : state.objects(NamedObject.KindCase.NETWORK)) {
            AddressRange.parse(network.getNetwork().getSubnet())
                    .ifPresent(range -> allocations.add(new Allocation(range, range + " of network " + network.getName()
                            + (network.getSuperseded() ? ", which is removed once its last task has stopped" : ""))));
        }
        String mesh = state.cluster().map(Cluster::getMeshSubnet).orElse("");
        AddressRange.parse(mesh)
                .ifPresent(
                        range -> allocations.add(new Allocation(range, range + ", used for node-to-node traffic")));
        state.nodes().forEach(node -> allocations.addAll(ofHost(node)));
        return new AllocatedRanges(state, pool, allocations, mesh);
    }

    /**
     * Returns the ranges to which a node's host has its own routes, and the addresses that it needs. A default route
     * does not count, because every more specific route takes precedence over it.
     */
    static List<Allocation> ofHost(Node node) {
        List<Allocation> allocations = new ArrayList<>();
        for (MachineRange range : node.getDescription().getNetworks().getRangesList()) {
            AddressRange.parse(range.getSubnet())
                    .filter(parsed -> parsed.prefix() > 0)
                    .ifPresent(parsed -> allocations.add(new Allocation(parsed,
                            parsed + " (" + range.getInterface() + ") on " + node.getName())));
        }
        List<String> addresses = new ArrayList<>(node.getDescription().getNetworks().getUsedAddressesList());
        for (String endpoint : List.of(node.getDescription().getTrafficAddress(), node.getManager().getGrpcAddress())) {
            NodeAddress.parse(endpoint).ifPresent(address -> addresses.add(address.host()));
        }
        for (String address : addresses) {
            AddressRange.parse(address).ifPresent(parsed -> allocations
                    .add(new Allocation(parsed,
                            address + ", an address, gateway or name server of " + node.getName())));
        }
        return allocations;
    }

    /** True if an address or range includes addresses of tasks: the preferred range of the pool, or a part of a network. */
    public boolean includesTasks(String range) {
        Optional<AddressRange> parsed = AddressRange.parse(range);
        return parsed.isPresent() && (parsed.get().contains(pool.ranges().getFirst())
                || state.objects(NamedObject.KindCase.NETWORK).stream()
                        .flatMap(network -> AddressRange.parse(network.getNetwork().getSubnet()).stream())
                        .anyMatch(parsed.get()::overlaps));
    }

    public AddressPool pool() {
        return pool;
    }

    /** Returns the mesh's subnet; empty if there is none yet. */
    public String mesh() {
        return mesh;
    }

    /** Returns a copy with one more allocated range. */
    public AllocatedRanges with(AddressRange range) {
        return new AllocatedRanges(state, pool,
                Stream.concat(Stream.of(new Allocation(range, range.toString())), allocations.stream()).toList(), mesh);
    }

    /**
     * Returns a copy in which the mesh has a subnet; empty if none is free. A mesh outside the pool moves only while
     * there is no network, because containers have their name servers in it.
     *
     * @param withNetwork true if a new subnet must leave space for a network
     */
    public Optional<AllocatedRanges> withMesh(boolean withNetwork) {
        if (pool.contains(mesh) || !(mesh.isEmpty() || state.objects(NamedObject.KindCase.NETWORK).isEmpty())) {
            return Optional.of(this);
        }
        return pool.freeForMesh(used(), withNetwork)
                .map(range -> new AllocatedRanges(state, pool, with(range).allocations, range.toString()));
    }

    /** Returns an allocation that overlaps the range, if any. */
    public Optional<Allocation> overlapping(AddressRange range) {
        return allocations.stream().filter(allocation -> allocation.range().overlaps(range)).findFirst();
    }

    /**
     * Returns the first free range for a network.
     *
     * @param large true to prefer a large range, unless the pool has a mask length or needs its last ones for smaller
     *     networks
     */
    public Optional<AddressRange> freeForNetwork(boolean large) {
        boolean spared = large && pool.maskLength() == 0
                && pool.free(SubnetLayout.LARGE_PREFIX, used()).count() > RESERVED_LARGE_RANGES;
        return pool.free(spared ? SubnetLayout.LARGE_PREFIX : pool.networkPrefix(), used()).findFirst();
    }

    /** Returns the number of networks that can get a range as large as this result of {@link #freeForNetwork}. */
    public long countLike(AddressRange range) {
        return pool.free(range.prefix(), used()).count()
                - (range.prefix() == pool.networkPrefix() ? 0 : RESERVED_LARGE_RANGES);
    }

    private List<AddressRange> used() {
        return allocations.stream().map(Allocation::range).distinct().toList();
    }

    private static AddressRange parseRange(String text) {
        return AddressRange.parse(text).orElseThrow();
    }
}
