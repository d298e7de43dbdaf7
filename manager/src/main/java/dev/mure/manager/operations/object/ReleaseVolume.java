package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.storage.location.SlotRelease;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.ReleaseVolumeResponse;
import java.util.List;
import java.util.Optional;

/** Lets tasks that are waiting for the node with their data start on another node with an empty volume. */
public record ReleaseVolume(String name) implements Decision<ReleaseVolumeResponse> {

    @Override
    public DecisionResult<ReleaseVolumeResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        NamedObject volume = VolumeViews.find(pending, name);
        MoveStart.requireNoMove(pending, name);
        NamedObject released = SlotRelease.of(pending, volume);
        if (released.equals(volume)) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "volume " + volume.getName()
                    + " blocks no task: every task that uses it runs on a node that has its data");
        }
        List<Mutation> mutations = List.of(Mutation.newBuilder().setPutObject(released).build());
        return new DecisionResult<>(mutations, Optional.empty(),
                ReleaseVolumeResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }
}
