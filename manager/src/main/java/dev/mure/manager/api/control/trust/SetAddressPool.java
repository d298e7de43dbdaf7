package dev.mure.manager.api.control.trust;

import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.network.AllocatedRanges;
import dev.mure.manager.planning.network.NetworkLayouts;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.spec.AddressPool;
import dev.mure.v1.AddressPoolSettings;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Changes the pool of new ranges. */
record SetAddressPool(AddressPoolSettings change) implements Decision<Boolean> {

    @Override
    public DecisionResult<Boolean> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Cluster cluster = EncryptionKeys.requireCluster(pending);
        AddressPool current = AddressPool.of(cluster.getAddressPool());
        Optional<String> problem = current.findProblem(change);
        RequestChecks.require(problem.isEmpty(), problem.orElse(""));
        AddressPool pool = current.with(change);
        if (pool.equals(current)) {
            return DecisionResult.unchanged(false);
        }
        AllocatedRanges allocated = AllocatedRanges.of(pending, pool);
        if (allocated.withMesh(true).flatMap(rest -> rest.freeForNetwork(false)).isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "address pool: too little of "
                    + pool + " is free" + pool.ranges().stream().flatMap(range -> allocated.overlapping(range).stream())
                            .findFirst().map(used -> ", because it overlaps " + used.description()).orElse("")
                    + ": give another pool");
        }
        Mutation store =
                Mutation.newBuilder().setPutCluster(cluster.toBuilder().setAddressPool(pool.toSettings())).build();
        return new DecisionResult<>(List.of(store), Optional.empty(), true);
    }

    /** Describes the cluster's pool, the networks that it has space for, and the ranges outside it. */
    static List<String> describeLimits(ClusterState state) {
        AllocatedRanges allocated = AllocatedRanges.of(state);
        allocated = allocated.withMesh(true).orElse(allocated);
        AddressPool pool = allocated.pool();
        List<String> lines = new ArrayList<>(List.of("Address pool: " + pool));
        boolean large = NetworkLayouts.needsLargeRange(state);
        Optional<AddressRange> next = allocated.freeForNetwork(large);
        lines.add("Free ranges for networks: " + next.map(allocated::countLike).orElse(0L));
        if (next.isPresent()) {
            SubnetLayout layout = NetworkLayouts.forAllocated(state, pool, next.get(), false);
            lines.add("A new network gets a /%s: %s nodes with %s tasks each, and %s services".formatted(
                    next.get().prefix(), layout.maxNodes(), layout.taskAddressIndexes(1, false).count(),
                    layout.maxServices()));
        }
        List<String> outside = new ArrayList<>(state.objects(NamedObject.KindCase.NETWORK).stream()
                .filter(network -> !pool.contains(network.getNetwork().getSubnet())).map(NamedObject::getName).sorted()
                .toList());
        state.cluster().map(Cluster::getMeshSubnet).filter(mesh -> !mesh.isEmpty() && !pool.contains(mesh))
                .ifPresent(mesh -> outside.add("node-to-node traffic (" + mesh + ")"));
        if (!outside.isEmpty()) {
            lines.add("Still outside the pool: " + String.join(", ", outside) + "; see 'mure help networks'");
        }
        return lines;
    }
}
