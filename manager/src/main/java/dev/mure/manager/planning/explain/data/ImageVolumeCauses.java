package dev.mure.manager.planning.explain.data;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.storage.location.ImageVolumes;
import dev.mure.manager.planning.storage.location.VolumeTakeovers;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.util.List;

/** Notes the data that a service loses with each task, because it does not mount a {@code VOLUME} of its image. */
public final class ImageVolumeCauses {

    private ImageVolumeCauses() {}

    public static List<Cause> of(ClusterState state, Service service) {
        if (service.getRemoved() || service.hasOneOff()) {
            return List.of();
        }
        Revision revision = state.currentRevision(service).orElseGet(Revision::getDefaultInstance);
        // No command: the update that adds the mount replaces the task, and so discards the data.
        return new ImageVolumes(revision.getTask().getContainer(), revision.getImageDetails())
                .losingData(service.hasJob()).stream()
                .map(path -> new Cause(ProblemKind.VOLUME_UNMOUNTED, Urgency.URGENCY_NOTE,
                        (VolumeTakeovers.applyTo(service) ? "a task on another node" : "every new task")
                                + " loses the data in " + path + ", a VOLUME of the image that is not mounted",
                        () -> new Advice("save the data from the running task first, then mount a named volume at "
                                + path + Advice.inComposeFile(service, "volumes")
                                + "; to discard it on purpose, mount a volume without a name there", "")))
                .toList();
    }
}
