package dev.mure.manager.planning.storage;

import dev.mure.manager.planning.storage.backups.BackupOrders;
import dev.mure.manager.planning.storage.moves.MoveResults;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.VolumeResult;
import java.util.ArrayList;
import java.util.List;

/** Records the results of volume orders. A result for an order that no longer stands changes nothing. */
public final class VolumeResults {

    private VolumeResults() {}

    /** Returns the mutations for one result, which must be applied before the next result is recorded. */
    public static List<Mutation> record(ClusterState state, String nodeId, VolumeResult result, long nowMillis) {
        List<NamedObject> updated = new ArrayList<>(MoveResults.record(state, nodeId, result, nowMillis));
        updated.addAll(BackupOrders.record(state, nodeId, result, nowMillis));
        return updated.stream().map(object -> Mutation.newBuilder().setPutObject(object).build()).toList();
    }
}
