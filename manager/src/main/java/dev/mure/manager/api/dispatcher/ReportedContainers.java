package dev.mure.manager.api.dispatcher;

import com.google.protobuf.CodedOutputStream;
import dev.mure.manager.planning.network.NodeContainers;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AttachedContainer;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.Heartbeat;
import java.util.Optional;

/** The plain containers that a session's agent last reported. Used by the session's thread. */
final class ReportedContainers {

    /** A report must fit into a transaction; containers beyond this limit have no DNS names on other nodes. */
    private static final int MAX_BYTES = 256 << 10;

    private Optional<AttachedContainers> lastReported = Optional.empty();

    /**
     * Returns the reported containers if the state does not match them. Called for every heartbeat, so a lost report is
     * sent again.
     */
    Optional<AttachedContainers> uncommitted(Heartbeat heartbeat, ClusterState state, String nodeId) {
        if (heartbeat.hasContainers()) {
            lastReported = Optional.of(truncate(heartbeat.getContainers()));
        }
        return lastReported.filter(containers -> NodeContainers.update(state, nodeId, containers).isPresent());
    }

    private static AttachedContainers truncate(AttachedContainers all) {
        AttachedContainers.Builder truncated = AttachedContainers.newBuilder();
        int bytes = 0;
        for (AttachedContainer container : all.getContainersList()) {
            bytes += CodedOutputStream.computeMessageSize(1, container);
            if (bytes > MAX_BYTES) {
                break;
            }
            truncated.addContainers(container);
        }
        return truncated.build();
    }
}
