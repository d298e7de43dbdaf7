package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.storage.SoleCopies;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Node;
import dev.mure.v1.SoleCopy;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;

/**
 * Reports the data that would be lost with a drained machine. Only the explanation of that node includes it, because a
 * node that is drained for a reboot is no problem of the cluster.
 */
final class SoleCopyCauses {
    private SoleCopyCauses() {}

    static Optional<Cause> of(ClusterState state, Node node) {
        List<SoleCopy> copies = SoleCopies.on(state, node.getId());
        if (copies.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Cause(ProblemKind.DATA_ONLY_HERE, Urgency.URGENCY_WAITS,
                "drained, but some data exists only there", () -> advice(state, node, copies))
                .addDetails(() -> copies.stream().map(SoleCopyCauses::describe).toList()));
    }

    private static String describe(SoleCopy copy) {
        return copy.getDescription() + (copy.getMoving() ? " (being copied)" : "")
                + (copy.getHint().isEmpty() ? "" : ": " + copy.getHint());
    }

    private static Advice advice(ClusterState state, Node node, List<SoleCopy> copies) {
        String text = "a reboot loses nothing; before you delete the machine, ";
        if (!HeldNodes.isReadyAndNotHeld(node) || copies.stream().noneMatch(SoleCopy::getMovable)) {
            return new Advice(text + "save what you need of this data", "");
        }
        return new Advice(text + "move the data", "mure node update --availability drain --move-volumes --wait "
                + ShellQuoting.quote(NodeReference.of(state, node)));
    }
}
