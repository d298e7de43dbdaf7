package dev.mure.manager.planning.node;

import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.SetNodeState;

/**
 * Holds the node of an agent that is refused because it has applied lost history. The node is READY, so its tasks are
 * not replaced, and has a message, so it gets no new ones. Every release can apply that, and a session ends it.
 */
public final class HeldNodes {

    private static final String MESSAGE = "held: its agent has changes that the cluster has lost";

    private HeldNodes() {}

    public static boolean isHeld(Node node) {
        return node.getHeld() && !NodeSessions.isConnected(node);
    }

    /** The test for work that needs the node's agent. A node is READY even if it is held, or its agent is too old. */
    public static boolean isReadyAndNotHeld(Node node) {
        return node.getState() == NodeState.NODE_STATE_READY && !isHeld(node) && !NodeConditions.isAgentTooOld(node);
    }

    public static Mutation hold(String nodeId) {
        return ready(nodeId, true);
    }

    /** Leaves the node to the liveness planner. */
    public static Mutation release(String nodeId) {
        return ready(nodeId, false);
    }

    private static Mutation ready(String nodeId, boolean held) {
        return Mutation.newBuilder()
                .setSetNodeState(SetNodeState.newBuilder()
                        .setNodeId(nodeId)
                        .setState(NodeState.NODE_STATE_READY)
                        .setHeld(held)
                        .setMessage(held ? MESSAGE : ""))
                .build();
    }
}
