package dev.mure.manager.planning.explain.data;

import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;

/** Builds the flags of {@code mure service update} that lead a service to a node. Each flag ends with a space. */
record ConstraintFlags(ClusterState state, Service service) {

    /** Returns the flags that leave the service no other node. */
    String pinTo(Node node) {
        boolean hasUniqueName = NodeReference.of(state, node).equals(node.getName());
        return allow(node) + add(hasUniqueName ? "node.hostname==" + node.getName() : "node.id==" + node.getId());
    }

    /** Returns the flags that remove the constraints which the node does not meet. */
    String allow(Node node) {
        StringBuilder flags = new StringBuilder();
        TaskSpec spec = state.currentRevision(service).orElseGet(Revision::getDefaultInstance).getTask();
        for (String constraint : spec.getPlacement().getConstraintsList()) {
            if (!Constraints.areMet(Placement.newBuilder().addConstraints(constraint).build(), node)) {
                flags.append("--constraint-rm ").append(ShellQuoting.quote(constraint)).append(' ');
            }
        }
        return flags.toString();
    }

    static String add(String constraint) {
        return "--constraint-add " + ShellQuoting.quote(constraint) + ' ';
    }
}
