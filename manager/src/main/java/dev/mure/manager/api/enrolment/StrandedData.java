package dev.mure.manager.api.enrolment;

import dev.mure.manager.planning.storage.SoleCopies;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.SoleCopy;
import java.util.ArrayList;
import java.util.List;

/** Builds the warnings of a node that leaves with data that no other node has. */
public final class StrandedData {

    private StrandedData() {}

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
