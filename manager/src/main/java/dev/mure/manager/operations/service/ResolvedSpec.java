package dev.mure.manager.operations.service;

import dev.mure.manager.planning.storage.location.VolumeOptionConflicts;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.Optional;

/** Resolves the parts of a user's spec that depend on the cluster state. */
public final class ResolvedSpec {

    private ResolvedSpec() {}

    /**
     * Returns the spec with the ids of its secrets, configs and networks, with a number for each published port,
     * and without any host access that the cluster does not allow.
     *
     * @param serviceId the id of the spec's service
     * @throws RejectedException if a referenced object does not exist, or a requested port or name is taken
     */
    public static ServiceSpec of(ClusterState state, String serviceId, ServiceSpec spec) throws RejectedException {
        PinnedImage.requireExists(state, spec.getTask());
        ServiceSpec allowed = HostAccessPolicy.restrict(state, spec);
        return IngressPorts.assign(state, serviceId,
                PinnedNetworks.pin(state, serviceId, PinnedFiles.pin(state, allowed)));
    }

    /**
     * @throws RejectedException if an existing volume has other options than the requested ones
     */
    static void requireCompatibleVolumes(ClusterState state, TaskSpec before, TaskSpec after) throws RejectedException {
        Optional<String> conflict = VolumeOptionConflicts.conflict(state, before, after);
        if (conflict.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, conflict.get());
        }
    }
}
