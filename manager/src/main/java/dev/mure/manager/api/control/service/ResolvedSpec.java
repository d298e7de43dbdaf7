package dev.mure.manager.api.control.service;

import dev.mure.manager.planning.storage.VolumeOptionConflicts;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.Optional;

/** What a user asks for, with everything that depends on what else there is in the cluster. */
final class ResolvedSpec {

    private ResolvedSpec() {}

    /**
     * The spec with ids of its secrets, configs and networks, and with a number for each published port.
     *
     * @param serviceId of the service that the spec is for
     * @throws RejectedException if something that it refers to is not there, or somebody has what it asks for
     */
    static ServiceSpec of(ClusterState state, String serviceId, ServiceSpec spec) throws RejectedException {
        return IngressPorts.settle(state, serviceId,
                PinnedNetworks.pin(state, serviceId, PinnedFiles.pin(state, spec)));
    }

    /** @throws RejectedException if a volume has other options than are asked for now */
    static void requireVolumes(ClusterState state, TaskSpec before, TaskSpec after) throws RejectedException {
        Optional<String> conflict = VolumeOptionConflicts.conflict(state, before, after);
        if (conflict.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, conflict.get());
        }
    }
}
