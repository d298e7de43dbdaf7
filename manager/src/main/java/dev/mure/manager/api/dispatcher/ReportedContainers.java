package dev.mure.manager.api.dispatcher;

import com.google.protobuf.CodedOutputStream;
import dev.mure.manager.planning.network.NodeContainers;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AttachedContainer;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.Node;
import java.util.List;
import java.util.Optional;

/** The plain containers and the volumes that a session's agent last reported. Used by the session's thread. */
final class ReportedContainers {

    /** A report must fit into a transaction; containers beyond this limit have no DNS names on other nodes. */
    private static final int MAX_BYTES = 256 << 10;
    /** No first start waits for the node because of a volume beyond this limit. */
    private static final int MAX_VOLUME_BYTES = 128 << 10;

    private Optional<AttachedContainers> lastReported = Optional.empty();
    private Optional<List<String>> lastVolumes = Optional.empty();

    /**
     * Returns the report if the state does not match it. Called for every heartbeat, so a lost report is sent again.
     */
    Optional<AttachedContainers> uncommitted(Heartbeat heartbeat, ClusterState state, String nodeId) {
        if (heartbeat.hasContainers()) {
            lastReported = Optional.of(truncate(heartbeat.getContainers()));
        }
        if (heartbeat.hasVolumes()) {
            lastVolumes = Optional.of(truncate(heartbeat.getVolumes().getNamesList()));
        }
        return state.node(nodeId).map(Node::getContainers)
                .filter(_ -> lastReported.isPresent() || lastVolumes.isPresent())
                .map(stored -> lastReported.orElse(stored).toBuilder().clearVolumes()
                        .addAllVolumes(lastVolumes.orElse(stored.getVolumesList())).build())
                .filter(containers -> NodeContainers.update(state, nodeId, containers).isPresent());
    }

    private static List<String> truncate(List<String> volumes) {
        int count = 0;
        for (int bytes = 0; count < volumes.size(); count++) {
            bytes += CodedOutputStream.computeStringSize(AttachedContainers.VOLUMES_FIELD_NUMBER, volumes.get(count));
            if (bytes > MAX_VOLUME_BYTES) {
                break;
            }
        }
        return List.copyOf(volumes.subList(0, count));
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
