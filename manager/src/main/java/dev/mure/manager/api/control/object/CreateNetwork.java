package dev.mure.manager.api.control.object;

import dev.mure.manager.api.common.RequestChecks;
import dev.mure.manager.api.control.ObjectLookup;
import dev.mure.manager.planning.network.NetworkLayouts;
import dev.mure.manager.planning.network.AllocatedRanges;
import dev.mure.manager.planning.network.AllocatedRanges.Taken;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.node.Mtu;
import dev.mure.spec.ObjectValidation;
import dev.mure.v1.Cluster;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateNetworkResponse;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Network;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Creates a network with its own address range. The first network also allocates the mesh subnet, in which nodes reach
 * each other.
 */
public record CreateNetwork(String id, CreateNetworkRequest request) implements Decision<CreateNetworkResponse> {

    /** Options that cause no warning. All networks are encrypted anyway. */
    private static final Set<String> HEEDED = Set.of(Mtu.OPTION, "encrypted");

    @Override
    public DecisionResult<CreateNetworkResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        RequestChecks.requireValid(
                () -> ObjectValidation.checkNetwork(request.getName(), request.getLabelsList(), request.getNetwork()));
        Cluster cluster = pending.cluster()
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "this cluster is not initialised yet"));
        if (pending.objectNamed(KindCase.NETWORK, request.getName()).isPresent()) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS,
                    "network " + request.getName() + " already exists: use another name");
        }
        Optional<NamedObject> removed = pending.objects(KindCase.NETWORK).stream().filter(this::canRestore).findFirst();
        if (removed.isPresent()) {
            Network network = removed.get().getNetwork();
            return decided(pending, removed.get().getId(), network, List.of(), List.of());
        }
        AllocatedRanges taken = AllocatedRanges.of(pending);
        Optional<String> withoutLayout = NetworkLayouts.obstacle(pending);
        AddressRange range = range(taken, withoutLayout.isEmpty());
        List<Mutation> mutations = new ArrayList<>();
        if (cluster.getMeshSubnet().isEmpty()) {
            AddressRange mesh =
                    taken.and(range, "").freeForMesh().orElseThrow(() -> full("by which nodes reach each other"));
            mutations.add(Mutation.newBuilder()
                    .setPutCluster(cluster.toBuilder().setMeshSubnet(mesh.toString()))
                    .build());
        }
        Network.Builder network = settings().setSubnet(range.toString());
        if (withoutLayout.isEmpty()) {
            network.setLayout(NetworkLayouts.forNew(range, network.getAttachable()));
        }
        return decided(pending, id, network.build(), mutations, capacityWarning(range, withoutLayout));
    }

    /**
     * True if the object is a removed network with the same name and settings. Such a network keeps its range and
     * bridges while its last tasks stop, so it is reused.
     */
    private boolean canRestore(NamedObject known) {
        Network.Builder wanted = settings();
        Network present = known.getNetwork();
        return known.getSuperseded() && known.getName().equals(request.getName())
                && (wanted.getSubnet().isEmpty()
                        || AddressRange.parse(wanted.getSubnet()).equals(AddressRange.parse(present.getSubnet())))
                && wanted.clearSubnet().build().equals(present.toBuilder().clearSubnet().clearLayout().build());
    }

    private Network.Builder settings() {
        return request.getNetwork().toBuilder().clearLayout().clearOptions()
                .addAllOptions(sorted(request.getNetwork().getOptionsList()));
    }

    private List<String> capacityWarning(AddressRange range, Optional<String> withoutLayout) {
        if (!request.getNetwork().getSubnet().isEmpty()) {
            return List.of();
        }
        SubnetLayout parts = new SubnetLayout(range);
        String network = "network " + request.getName();
        if (withoutLayout.isPresent()) {
            return List.of(network + " has virtual IPs for " + parts.services() + " services only, because "
                    + withoutLayout.get() + ": for more, create it again when all nodes run this release");
        }
        return request.getNetwork().getAttachable() && range.prefix() > SubnetLayout.ATTACHABLE_PREFIX
                ? List.of(network + " carries " + parts.places(1, true).count() + " tasks per node only, because few"
                        + " ranges are free: for more, give it a /" + SubnetLayout.ATTACHABLE_PREFIX + " subnet")
                : List.of();
    }

    private DecisionResult<CreateNetworkResponse> decided(ClusterState pending, String networkId, Network network,
            List<Mutation> before, List<String> capacity) {
        List<Mutation> mutations = new ArrayList<>(before);
        mutations.add(Mutation.newBuilder().setPutObject(NamedObject.newBuilder()
                .setId(networkId)
                .setName(request.getName())
                .addAllLabels(sorted(request.getLabelsList()))
                .setNetwork(network))
                .build());
        return new DecisionResult<>(mutations, Optional.empty(),
                CreateNetworkResponse.newBuilder()
                        .setId(networkId)
                        .setIndex(pending.index() + 1)
                        .addAllWarnings(warnings())
                        .addAllWarnings(capacity)
                        .build());
    }

    private List<String> warnings() {
        return sorted(request.getNetwork().getOptionsList()).stream()
                .map(Label::getKey)
                .filter(option -> !HEEDED.contains(option))
                .map(option -> "network " + request.getName() + ": option " + ObjectLookup.plain(option)
                        + " is kept and has no effect")
                .toList();
    }

    private AddressRange range(AllocatedRanges taken, boolean withLayout) throws RejectedException {
        String subnet = request.getNetwork().getSubnet();
        if (subnet.isEmpty()) {
            Optional<AddressRange> large =
                    withLayout && request.getNetwork().getAttachable() ? taken.freeForAttachable() : Optional.empty();
            return large.or(taken::freeForNetwork).orElseThrow(() -> full("of 16384 addresses"));
        }
        String network = "network " + request.getName() + ": ";
        AddressRange range = AddressRange.parse(subnet).orElseThrow();
        Optional<Taken> other = taken.overlapping(range);
        if (other.isPresent()) {
            throw new RejectedException(RejectedException.Kind.INVALID, network + range + " overlaps " + other.get().words());
        }
        return range;
    }

    private RejectedException full(String what) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "network " + request.getName()
                + ": no range " + what
                + " is free on all nodes: remove networks that nobody uses, or give a smaller --subnet");
    }

    private static List<Label> sorted(List<Label> labels) {
        return labels.stream().sorted(Comparator.comparing(Label::getKey)).toList();
    }
}
