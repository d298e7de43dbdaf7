package dev.mure.manager.state.spec;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;

/**
 * Names a node in messages so that the name works in a command: a node that has rejoined has the same name as its
 * predecessor.
 */
public final class NodeReference {

    private NodeReference() {}

    /** Returns the node's name, or its id if another node has the same name. */
    public static String of(ClusterState state, Node node) {
        return state.nodes().stream().filter(other -> other.getName().equals(node.getName())).count() > 1
                ? node.getId()
                : node.getName();
    }
}
