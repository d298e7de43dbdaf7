package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.v1.AddressPoolSettings;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The ranges from which the mesh and new networks are allocated.
 *
 * @param ranges in order of preference
 * @param maskLength the prefix length of a new network; 0 if it depends on the cluster's size
 */
public record AddressPool(List<AddressRange> ranges, int maskLength) {
    /** Some companies use all of 10.0.0.0/8, so there are fallbacks. */
    public static final AddressPool DEFAULT =
            new AddressPool(parse(List.of("10.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16")), 0);

    private static final int NETWORK_PREFIX = 18;
    private static final int MESH_PREFIX = 20;
    private static final int MIN_PREFIX = 8;
    private static final int MAX_RANGES = 16;

    /** Returns the pool of a cluster with these settings. */
    public static AddressPool of(AddressPoolSettings settings) {
        return DEFAULT.with(settings);
    }

    /** Returns this pool with the fields that are set. */
    public AddressPool with(AddressPoolSettings change) {
        return new AddressPool(change.getRangesCount() > 0 ? parse(change.getRangesList()) : ranges,
                change.hasMaskLength() ? change.getMaskLength() : maskLength);
    }

    private static List<AddressRange> parse(List<String> ranges) {
        return ranges.stream().flatMap(range -> AddressRange.parse(range).stream()).toList();
    }

    /** Returns the reason why the changed pool would be unusable in any cluster; empty if there is none. */
    public Optional<String> findProblem(AddressPoolSettings change) {
        String sizes = "from /" + MIN_PREFIX + " to /" + SubnetLayout.MAX_PREFIX;
        if (change.getMaskLength() != 0 && !isValidPrefix(change.getMaskLength())) {
            return Optional.of("address pool: the mask length must be " + sizes + ", or 0 for the default");
        }
        if (change.getRangesCount() > MAX_RANGES) {
            return Optional.of("address pool: give at most " + MAX_RANGES + " ranges");
        }
        List<AddressRange> earlier = new ArrayList<>();
        for (String text : change.getRangesList()) {
            Optional<AddressRange> range = AddressRange.parse(text).filter(parsed -> isValidPrefix(parsed.prefix()));
            if (range.isEmpty()) {
                return Optional.of("address pool: " + quote(text) + " is not an IPv4 range " + sizes
                        + ": write it like 10.128.0.0/10");
            }
            if (earlier.stream().anyMatch(range.get()::overlaps)) {
                return Optional.of("address pool: " + range.get() + " overlaps another of its ranges");
            }
            earlier.add(range.get());
        }
        AddressPool changed = with(change);
        return changed.freeForMesh(List.of(), true).isPresent()
                ? Optional.empty()
                : Optional.of("address pool: " + changed + " is too small for node-to-node traffic (a /" + MESH_PREFIX
                        + ") and one network (a /" + changed.networkPrefix()
                        + "): give a larger pool, or a higher --default-addr-pool-mask-length");
    }

    private static boolean isValidPrefix(int prefix) {
        return prefix >= MIN_PREFIX && prefix <= SubnetLayout.MAX_PREFIX;
    }

    /** Returns the prefix length of an ordinary network. */
    public int networkPrefix() {
        return maskLength == 0 ? NETWORK_PREFIX : maskLength;
    }

    public boolean contains(String subnet) {
        return AddressRange.parse(subnet).filter(inner -> ranges.stream().anyMatch(range -> range.contains(inner)))
                .isPresent();
    }

    /** Returns the subnets of one size that overlap none of the used ranges, in order. */
    public Stream<AddressRange> free(int prefix, List<AddressRange> used) {
        return ranges.stream()
                .flatMap(range -> freeIndexes(range, prefix, used).stream().mapToObj(i -> range.subnet(prefix, i)));
    }

    /**
     * Returns a free subnet for the mesh, from the end of a range so that networks stay contiguous.
     *
     * @param withNetwork true if a subnet for one network must remain
     */
    public Optional<AddressRange> freeForMesh(List<AddressRange> used, boolean withNetwork) {
        for (AddressRange range : ranges) {
            BitSet free = freeIndexes(range, MESH_PREFIX, used);
            for (int i = free.length() - 1; i >= 0; i = free.previousSetBit(i - 1)) {
                AddressRange mesh = range.subnet(MESH_PREFIX, i);
                if (!withNetwork || free(networkPrefix(), used).anyMatch(network -> !network.overlaps(mesh))) {
                    return Optional.of(mesh);
                }
            }
        }
        return Optional.empty();
    }

    /** Marks the used ranges instead of testing each subnet, of which a range may have 262,144. */
    private static BitSet freeIndexes(AddressRange range, int prefix, List<AddressRange> used) {
        long size = new AddressRange(0, prefix).size();
        BitSet free = new BitSet();
        free.set(0, (int) (range.size() / size));
        for (AddressRange other : used) {
            if (other.contains(range)) {
                free.clear();
            } else if (range.contains(other)) {
                int first = (int) ((other.first() - range.first()) / size);
                free.clear(first, first + (int) Math.ceilDiv(other.size(), size));
            }
        }
        return free;
    }

    public AddressPoolSettings toSettings() {
        return AddressPoolSettings.newBuilder().addAllRanges(ranges.stream().map(AddressRange::toString).toList())
                .setMaskLength(maskLength).build();
    }

    @Override
    public String toString() {
        return String.join(", ", toSettings().getRangesList());
    }
}
