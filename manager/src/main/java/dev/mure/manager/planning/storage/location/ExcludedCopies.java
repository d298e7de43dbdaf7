package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import java.util.Optional;

/** Records data that was found on a node that constraints exclude. Such a record may have no holder until a task starts. */
public final class ExcludedCopies {

    private ExcludedCopies() {}

    /** Creates the record. {@code allowedNodeId} is a node with an older copy, on which the first task then starts. */
    public static NamedObject createRecord(Mount mount, String nodeId, Optional<String> allowedNodeId, long nowMillis) {
        NamedObject.Builder record = VolumeRecords.found(mount, allowedNodeId.orElse(nodeId)).toBuilder();
        if (allowedNodeId.isEmpty()) {
            record.getVolumeBuilder().clearHolders();
        }
        record.getVolumeBuilder().getExcludedCopyBuilder().setNodeId(nodeId).setClockMillis(nowMillis);
        return record.build();
    }

    /** Returns the volume's record, unless it has nothing but an excluded copy. */
    public static Optional<NamedObject> recordWithHolders(ClusterState state, String volume) {
        return state.objectNamed(NamedObject.KindCase.VOLUME, volume)
                .filter(record -> record.getVolume().getHoldersCount() > 0);
    }

    /** True if a record without holders must be retained for a service that has yet to start. */
    static boolean awaitsFirstUse(ClusterState state, NamedObject volume) {
        return volume.getVolume().hasExcludedCopy() && VolumeClient.all(state).stream()
                .flatMap(client -> client.localMounts(state).stream())
                .anyMatch(mount -> mount.getSource().equals(volume.getName()));
    }
}
