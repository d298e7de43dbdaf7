package dev.mure.manager.planning.explain.data;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.storage.SoleCopies;
import dev.mure.manager.planning.storage.backups.BackupMoves;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Node;
import dev.mure.v1.SoleCopy;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.List;

/**
 * Reports the data that would be lost with a machine, as a problem if the node is drained. Only the explanation of that
 * node includes it, because a node that is drained for a reboot is no problem of the cluster.
 */
public final class SoleCopyCauses {

    private SoleCopyCauses() {}

    public static List<Cause> of(ClusterState state, Node node) {
        boolean drained = node.getAvailability() == Node.Availability.DRAIN;
        Urgency urgency = drained ? Urgency.URGENCY_WAITS : Urgency.URGENCY_NOTE;
        List<Cause> causes = new ArrayList<>();
        List<SoleCopy> copies = SoleCopies.on(state, node.getId());
        if (!copies.isEmpty()) {
            causes.add(new Cause(ProblemKind.DATA_ONLY_HERE, urgency,
                    (drained ? "drained, but " : "") + "some data exists only there", () -> advice(state, node, copies))
                    .addDetails(() -> copies.stream().map(SoleCopyCauses::describe).toList()));
        }
        if (drained) {
            BackupMoves.findJoiningTheirVolumes(state, node).forEach((volume, warning) -> causes.add(new Cause(
                    ProblemKind.BACKUPS_BESIDE_VOLUME, urgency, warning,
                    () -> new Advice("add a node or make " + node.getName() + " active again, then take a backup",
                            "mure volume backup " + ShellQuoting.quote(volume)))));
        }
        return causes;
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
