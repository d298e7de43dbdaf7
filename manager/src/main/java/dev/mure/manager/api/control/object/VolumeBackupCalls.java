package dev.mure.manager.api.control.object;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.operations.object.BackUpVolume;
import dev.mure.manager.operations.object.RemoveVolumeBackups;
import dev.mure.manager.operations.object.RestoreVolume;
import dev.mure.manager.operations.object.SetBackupPolicy;
import dev.mure.manager.operations.object.VerifyVolumeBackups;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ListVolumeSnapshotsRequest;
import dev.mure.v1.ListVolumeSnapshotsResponse;
import dev.mure.v1.RestoreVolumeRequest;
import java.util.Optional;

/** Handles the Control API calls for the backups of volumes. */
public final class VolumeBackupCalls implements ControlMethods.MethodGroup {

    private final ClusterReads reads;
    private final IdSource ids;
    private final AgentQueries agents;

    public VolumeBackupCalls(ClusterReads reads, IdSource ids, AgentQueries agents) {
        this.reads = reads;
        this.ids = ids;
        this.agents = agents;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.write(ControlGrpc.getSetBackupPolicyMethod(), request -> new SetBackupPolicy(request.getVolume(),
                request.hasPolicy() ? Optional.of(request.getPolicy()) : Optional.empty(), ""));
        methods.write(ControlGrpc.getBackUpVolumeMethod(), request -> new BackUpVolume(request.getVolume()));
        methods.write(ControlGrpc.getVerifyVolumeBackupsMethod(),
                request -> new VerifyVolumeBackups(request.getVolume(), ids));
        methods.write(ControlGrpc.getRemoveVolumeBackupsMethod(), request -> new RemoveVolumeBackups(request, ids));
        methods.read(ControlGrpc.getListVolumeSnapshotsMethod(), this::list);
        methods.write(ControlGrpc.getRestoreVolumeMethod(), this::restore);
    }

    /** The leader's applied state has every backup whose result a client can have seen. */
    private RestoreVolume restore(RestoreVolumeRequest request) throws RejectedException, InterruptedException {
        SnapshotQuery query = snapshots(reads.stale());
        Optional<BackupDestination> from = request.hasFrom() ? Optional.of(request.getFrom()) : Optional.empty();
        return new RestoreVolume(request, query.list(RestoreVolume.volumes(request), from), ids.next(),
                Caller.current().describe());
    }

    private ListVolumeSnapshotsResponse list(ListVolumeSnapshotsRequest request, ClusterState state)
            throws RejectedException, InterruptedException {
        return ListVolumeSnapshotsResponse.newBuilder()
                .addAllRepositories(snapshots(state).list(request.getVolume(),
                        request.hasFrom() ? Optional.of(request.getFrom()) : Optional.empty()))
                .build();
    }

    private SnapshotQuery snapshots(ClusterState state) {
        return new SnapshotQuery(agents, new ReconnectGrace(reads::stale), state, LeaderForwarding.timeLeft());
    }
}
