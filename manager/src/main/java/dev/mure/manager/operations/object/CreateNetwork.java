package dev.mure.manager.operations.object;

import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.network.AllocatedRanges;
import dev.mure.manager.planning.network.AllocatedRanges.Allocation;
import dev.mure.manager.planning.network.NetworkLayouts;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.AddressRange;
import dev.mure.node.Mtu;
import dev.mure.node.SubnetLayout;
import dev.mure.spec.AddressPool;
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
    private static final Set<String> SUPPORTED_OPTIONS = Set.of(Mtu.OPTION, "encrypted");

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
        AllocatedRanges allocated = AllocatedRanges.of(pending);
        Optional<NamedObject> removed = pending.objects(KindCase.NETWORK).stream()
                .filter(existing -> canRestore(existing) && !isOutgrown(pending, allocated, existing.getNetwork()))
                .findFirst();
        if (removed.isPresent()) {
            Network network = removed.get().getNetwork();
            return result(pending, removed.get().getId(), network, List.of(), List.of());
        }
        boolean attachable = request.getNetwork().getAttachable();
        Optional<AddressRange> given = givenRange(allocated);
        AllocatedRanges withMesh = given.map(allocated::with).orElse(allocated).withMesh(given.isEmpty())
                .orElseThrow(() -> noFreeRange(allocated));
        boolean large = attachable || NetworkLayouts.needsLargeRange(pending);
        AddressRange range = given.or(() -> withMesh.freeForNetwork(large)).orElseThrow(() -> noFreeRange(allocated));
        List<Mutation> mutations = new ArrayList<>();
        if (!withMesh.mesh().equals(cluster.getMeshSubnet())) {
            mutations.add(
                    Mutation.newBuilder().setPutCluster(cluster.toBuilder().setMeshSubnet(withMesh.mesh())).build());
        }
        SubnetLayout layout = given.isPresent()
                ? SubnetLayout.forNew(range, attachable)
                : NetworkLayouts.forAllocated(pending, allocated.pool(), range, attachable);
        Network network = settings().setSubnet(range.toString()).setLayout(NetworkLayouts.toStored(layout)).build();
        return result(pending, id, network, mutations, capacityWarning(pending, allocated.pool(), layout));
    }

    /** True if a removed network no longer suits the pool or the cluster's size, which may be why it was removed. */
    private boolean isOutgrown(ClusterState pending, AllocatedRanges allocated, Network removed) {
        boolean tooSmall = NetworkLayouts.subnetLayout(removed)
                .filter(layout -> layout.maxNodes() < NetworkLayouts.wantedNodes(pending)).isPresent();
        return request.getNetwork().getSubnet().isEmpty() && allocated.freeForNetwork(false).isPresent()
                && (tooSmall || !allocated.pool().contains(removed.getSubnet()));
    }

    /**
     * True if the object is a removed network with the same name and settings. Such a network keeps its range and
     * bridges while its last tasks stop, so it is reused.
     */
    private boolean canRestore(NamedObject existing) {
        Network.Builder requested = settings();
        Network current = existing.getNetwork();
        return existing.getSuperseded() && existing.getName().equals(request.getName())
                && (requested.getSubnet().isEmpty()
                        || AddressRange.parse(requested.getSubnet()).equals(AddressRange.parse(current.getSubnet())))
                && requested.clearSubnet().build().equals(current.toBuilder().clearSubnet().clearLayout().build());
    }

    private Network.Builder settings() {
        return request.getNetwork().toBuilder().clearLayout().clearOptions()
                .addAllOptions(sortedByKey(request.getNetwork().getOptionsList()));
    }

    private List<String> capacityWarning(ClusterState pending, AddressPool pool, SubnetLayout layout) {
        if (!request.getNetwork().getSubnet().isEmpty()) {
            return List.of();
        }
        String network = "network " + request.getName();
        boolean scarce = pool.maskLength() == 0 && layout.range().prefix() > SubnetLayout.LARGE_PREFIX;
        if (layout.maxNodes() < NetworkLayouts.wantedNodes(pending)) {
            return List.of(network + " has addresses for " + layout.maxNodes() + " nodes only"
                    + (scarce ? ", because few ranges are free" : "") + ": for more, give it a larger subnet");
        }
        return request.getNetwork().getAttachable() && scarce
                ? List.of(network + " carries " + layout.taskAddressIndexes(1, true).count()
                        + " tasks per node only, because few"
                        + " ranges are free: for more, give it a /" + SubnetLayout.LARGE_PREFIX + " subnet")
                : List.of();
    }

    private DecisionResult<CreateNetworkResponse> result(ClusterState pending, String networkId, Network network,
            List<Mutation> priorMutations, List<String> capacityWarnings) {
        List<Mutation> mutations = new ArrayList<>(priorMutations);
        mutations.add(Mutation.newBuilder().setPutObject(NamedObject.newBuilder()
                .setId(networkId)
                .setName(request.getName())
                .addAllLabels(sortedByKey(request.getLabelsList()))
                .setNetwork(network))
                .build());
        return new DecisionResult<>(mutations, Optional.empty(),
                CreateNetworkResponse.newBuilder()
                        .setId(networkId)
                        .setIndex(pending.index() + 1)
                        .addAllWarnings(optionWarnings())
                        .addAllWarnings(capacityWarnings)
                        .build());
    }

    private List<String> optionWarnings() {
        return sortedByKey(request.getNetwork().getOptionsList()).stream()
                .map(Label::getKey)
                .filter(option -> !SUPPORTED_OPTIONS.contains(option))
                .map(option -> "network " + request.getName() + ": option " + ObjectLookup.formatReference(option)
                        + " is kept and has no effect")
                .toList();
    }

    private Optional<AddressRange> givenRange(AllocatedRanges allocated) throws RejectedException {
        String subnet = request.getNetwork().getSubnet();
        if (subnet.isEmpty()) {
            return Optional.empty();
        }
        String network = "network " + request.getName() + ": ";
        AddressRange range = AddressRange.parse(subnet).orElseThrow();
        Optional<Allocation> overlap = allocated.overlapping(range);
        if (overlap.isPresent()) {
            throw new RejectedException(RejectedException.Kind.INVALID,
                    network + range + " overlaps " + overlap.get().description());
        }
        return Optional.of(range);
    }

    private RejectedException noFreeRange(AllocatedRanges allocated) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "network " + request.getName()
                + ": no range of the pool " + allocated.pool() + " is free on all nodes: remove unused networks, give a"
                + " smaller --subnet, or set a larger pool with 'mure swarm update --default-addr-pool'");
    }

    private static List<Label> sortedByKey(List<Label> labels) {
        return labels.stream().sorted(Comparator.comparing(Label::getKey)).toList();
    }
}
