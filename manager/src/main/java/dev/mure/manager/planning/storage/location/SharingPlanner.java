package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ShareVolumes;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import java.util.Optional;

/**
 * Records that a service's replicas share data that counts as exclusive, so that they keep sharing it through restarts
 * and scaling. They can only have come to share it under an older release, in a swarm, or before it was exclusive.
 */
public final class SharingPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service service : changed.affectedServicesIn(state)) {
            Revision current = state.currentRevision(service).orElseGet(Revision::getDefaultInstance);
            if (service.getRemoved() || current.getTask().getContainer().getMountsCount() == 0) {
                continue;
            }
            if (ShareVolumes.of(service).equals(Optional.of(false))) {
                state.revisionsOf(service.getId()).stream().filter(Revision::getReplicasShareData)
                        .forEach(revision -> plan.put(revision.toBuilder().clearReplicasShareData().build()));
            } else if (!current.getReplicasShareData()
                    && (ExclusiveMounts.keepsSharing(state, service) || sharesNow(state, service, current))) {
                plan.put(current.toBuilder().setReplicasShareData(true).build());
            }
        }
        return plan.build();
    }

    private static boolean sharesNow(ClusterState state, Service service, Revision current) {
        return (service.hasGlobal() || service.getReplicated().getReplicas() > 1)
                && ExclusiveReplicas.commonMounts(state, service, current).stream()
                        .filter(mount -> !service.hasGlobal() || MountedData.isSameOnAllNodes(state, service, mount))
                        .anyMatch(mount -> ExclusiveReplicas.shareNow(state, service, mount));
    }
}
