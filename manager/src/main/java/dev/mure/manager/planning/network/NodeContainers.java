package dev.mure.manager.planning.network;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.Mutation;
import dev.mure.v1.SetNodeContainers;
import java.util.Optional;

/** Stores the plain containers that an agent reports. */
public final class NodeContainers {

    private NodeContainers() {}

    /** Returns the mutation that stores the containers; empty if they are unchanged. */
    public static Optional<Mutation> update(ClusterState state, String nodeId, AttachedContainers containers) {
        return state.node(nodeId)
                .filter(node -> !node.getContainers().equals(containers))
                .map(_ -> Mutation.newBuilder()
                        .setSetNodeContainers(
                                SetNodeContainers.newBuilder().setNodeId(nodeId).setContainers(containers))
                        .build());
    }
}
