package dev.mure.cli.command.node;

import dev.mure.v1.NodeView;
import java.util.ArrayList;
import java.util.List;

/** Resolves a node reference that the user typed. */
final class NodeFinder {
    private NodeFinder() {}

    /**
     * Returns the node with that id, otherwise the nodes with that name, otherwise the nodes with that id prefix.
     * {@code self} is the node that served the request.
     */
    static List<NodeView> find(List<NodeView> nodes, String name) {
        List<NodeView> byName = new ArrayList<>();
        List<NodeView> byPrefix = new ArrayList<>();
        for (NodeView view : nodes) {
            if (view.getNode().getId().equals(name) || (name.equals("self") && view.getSelf())) {
                return List.of(view);
            }
            if (view.getNode().getName().equals(name)) {
                byName.add(view);
            } else if (view.getNode().getId().startsWith(name)) {
                byPrefix.add(view);
            }
        }
        return byName.isEmpty() ? byPrefix : byName;
    }

    /** Returns the error message for a name that does not match exactly one node. */
    static String errorMessage(String name, List<NodeView> matches) {
        return matches.isEmpty()
                ? "no such node: " + name
                : name + " is ambiguous (" + matches.size() + " nodes): use an id";
    }
}
