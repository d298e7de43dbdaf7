package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.MountClass;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import java.util.List;

/** Stores the classes of a service's mounts in its revisions, and corrects them when their grounds have changed. */
public final class MountClassPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service service : changed.affectedServicesIn(state)) {
            List<Revision> revisions = state.revisionsOf(service.getId()).stream()
                    .filter(revision -> revision.getTask().getContainer().getMountsCount() > 0).toList();
            if (service.getRemoved() || revisions.isEmpty()) {
                continue;
            }
            MountClassifier classifier = new MountClassifier(state, service);
            for (Revision revision : revisions) {
                List<MountClass> classes = classifier.classify(revision);
                if (!classes.equals(revision.getMountClassesList())) {
                    plan.put(revision.toBuilder().clearMountClasses().addAllMountClasses(classes).build());
                }
            }
        }
        return plan.build();
    }
}
