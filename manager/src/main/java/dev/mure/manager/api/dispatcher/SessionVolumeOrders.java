package dev.mure.manager.api.dispatcher;

import dev.mure.manager.planning.storage.NodeVolumeOrders;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.VolumeOrders;
import java.util.Optional;

/** Tracks the volume orders that one session has sent. Not thread-safe. */
final class SessionVolumeOrders {

    private Optional<VolumeOrders> sent = Optional.empty();
    private ClusterState checkedState = ClusterState.empty();

    /** Returns the message with the node's orders, unless the agent has them or cannot execute any. */
    Optional<ManagerMessage> takeUnsent(ClusterState state, String nodeId) {
        if (state.node(nodeId)
                .filter(node -> node.getDescription().hasVolumeSupport() && !NodeConditions.isAgentTooOld(node))
                .isEmpty()
                || (state.hasSameObjects(checkedState) && state.hasSameNodes(checkedState))) {
            return Optional.empty();
        }
        checkedState = state;
        Optional<VolumeOrders> orders = Optional.of(NodeVolumeOrders.of(state, nodeId));
        if (orders.equals(sent)) {
            return Optional.empty();
        }
        sent = orders;
        return Optional.of(ManagerMessage.newBuilder().setVolumeOrders(orders.get()).build());
    }
}
