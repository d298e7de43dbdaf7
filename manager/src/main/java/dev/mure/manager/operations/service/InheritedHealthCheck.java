package dev.mure.manager.operations.service;

import dev.mure.docker.StackLabel;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ServiceSpec;
import java.util.List;

/**
 * Warns of a job that runs its own command under the HEALTHCHECK of its image. That check is meant for the image's
 * program, typically a server, so it fails and the job is stopped part-way.
 */
final class InheritedHealthCheck {

    private InheritedHealthCheck() {}

    static List<String> warnings(ServiceSpec spec, ImageDetails image) {
        ContainerSpec container = spec.getTask().getContainer();
        boolean isJob = spec.hasReplicatedJob() || spec.hasGlobalJob();
        boolean hasOwnCommand = container.getCommandCount() > 0 || container.getArgsCount() > 0;
        boolean inherits = container.getHealth().getTestCount() == 0 && !container.getHealth().hasProbe();
        if (!isJob || !hasOwnCommand || !inherits || !image.getHealthCheck()) {
            return List.of();
        }
        return List.of("the job has its own command but inherits the image's HEALTHCHECK, and is stopped if that fails."
                + " To turn the check off, " + (StackLabel.stackOf(spec.getLabelsList()).isPresent()
                        ? "add \"healthcheck: {disable: true}\" to the service"
                        : "use --no-healthcheck"));
    }
}
