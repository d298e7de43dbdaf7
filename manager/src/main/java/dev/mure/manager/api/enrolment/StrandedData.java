package dev.mure.manager.api.enrolment;

import dev.mure.manager.planning.storage.SoleCopies;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Node;
import dev.mure.v1.SoleCopy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Builds the refusal and the warnings for a node that leaves with data that no other node has. */
public final class StrandedData {

    private static final int MAX_LISTED = 5;

    private StrandedData() {}

    /** Returns the reason why the node may leave only with {@code --discard-data}; empty once it has begun to leave. */
    public static Optional<String> refusal(ClusterState state, String nodeId) {
        Optional<Node> node = state.node(nodeId).filter(found -> !found.getLeaving());
        List<SoleCopy> lost = node.isEmpty()
                ? List.of()
                : SoleCopies.lostWith(state, nodeId).stream().filter(SoleCopy::getIrreplaceable).toList();
        if (lost.isEmpty()) {
            return Optional.empty();
        }
        String name = ShellQuoting.quote(NodeReference.of(state, node.get()));
        String remedy = lost.stream().anyMatch(SoleCopy::getMovable)
                ? "run 'mure node update --availability drain --move-volumes --wait " + name + "' on a manager first"
                : "save that data first, as 'mure explain " + name + "' on a manager advises";
        return Optional.of("this node has the only copy of "
                + lost.stream().limit(MAX_LISTED).map(SoleCopy::getDescription).collect(Collectors.joining(", "))
                + (lost.size() > MAX_LISTED ? " and " + (lost.size() - MAX_LISTED) + " more" : "") + ": " + remedy
                + ". To leave without that data, run 'mure swarm leave --discard-data'");
    }

    public static List<String> warnings(ClusterState state, String nodeId) {
        List<String> warnings = new ArrayList<>();
        boolean hasVolumes = false;
        for (SoleCopy copy : SoleCopies.lostWith(state, nodeId)) {
            warnings.add("the swarm loses " + copy.getDescription() + ", which only this node has");
            hasVolumes |= copy.getKind() == SoleCopy.Kind.VOLUME || copy.getKind() == SoleCopy.Kind.DIRECTORY;
        }
        if (hasVolumes) {
            warnings.add("volumes and directories stay on the machine's disk; to get them back, join it again with the"
                    + " command that 'mure swarm join-token worker' prints on a manager");
        }
        return warnings;
    }
}
