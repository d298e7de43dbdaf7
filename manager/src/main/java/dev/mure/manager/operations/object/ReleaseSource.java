package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.rollback.RevisionMarks;
import dev.mure.manager.planning.storage.location.ReleasedSources;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.ReleaseVolumeResponse;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Optional;

/** Lets the next change of a global service or a job leave a volume or a directory behind. No task changes. */
public record ReleaseSource(String serviceReference, String name) implements Decision<ReleaseVolumeResponse> {
    @Override
    public DecisionResult<ReleaseVolumeResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Service service = ObjectLookup.service(pending, serviceReference);
        if (!ReleasedSources.needsRelease(service)) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "service " + service.getName()
                    + " is neither global nor a job: to let it leave its data, run 'mure service scale "
                    + service.getName()
                    + "=0'");
        }
        String source = BindSources.normalize(name);
        VolumeClient client = new VolumeClient(service, pending.currentRevision(service).orElseThrow());
        if (client.writableMounts(pending).stream().noneMatch(mount -> mount.getSource().equals(source))) {
            throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                    "service " + service.getName() + " does not write "
                            + ObjectLookup.formatReference(name) + ": 'mure service inspect --pretty "
                            + service.getName()
                            + "' lists its mounts");
        }
        List<Mutation> mutations = RevisionMarks.toMutations(List.of(ReleasedSources.release(client, source)));
        return new DecisionResult<>(mutations, Optional.empty(),
                ReleaseVolumeResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }
}
