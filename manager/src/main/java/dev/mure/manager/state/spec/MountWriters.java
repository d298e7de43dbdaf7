package dev.mure.manager.state.spec;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.TaskSpec;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the services that write the same volume or directory. */
public final class MountWriters {

    private static final Pattern PER_SERVICE_TEMPLATE = Pattern.compile("\\{\\{.*\\.(?:Service|Task\\.(?:ID|Name))\\b");

    private MountWriters() {}

    /** True if a template gives each service its own data at the mount. */
    public static boolean isPerService(Mount mount) {
        return PER_SERVICE_TEMPLATE.matcher(mount.getSource()).find();
    }

    /** Returns the services of a stack that mount the source in any of their revisions. */
    public static Stream<Service> members(ClusterState state, String stack, String source) {
        return mounting(state, source).filter(service -> StackLabel.belongsTo(service.getLabelsList(), stack));
    }

    /** As {@link #members}, for all stacks and none. */
    public static Stream<Service> mounting(ClusterState state, String source) {
        String normalized = BindSources.normalize(source);
        return Stream.of(normalized, normalized + '/').flatMap(spelling -> state.servicesMounting(spelling).stream());
    }

    /** Returns the specs that the stack's deployment has yet to apply, except those of jobs. */
    public static Stream<ServiceSpec> pendingSpecs(NamedObject stack) {
        StackRollout rollout = stack.getStack().getRollout();
        return rollout.getState() == RolloutState.ROLLOUT_STATE_UPDATING
                ? rollout.getStepsList().stream().filter(StackStep::hasNext).map(step -> step.getNext().getSpec())
                        .filter(spec -> !spec.hasReplicatedJob() && !spec.hasGlobalJob())
                : Stream.empty();
    }

    /** Returns the names of the services that the stack's files no longer have, unless that was rolled back. */
    public static Stream<String> omittedServices(NamedObject stack) {
        StackRollout rollout = stack.getStack().getRollout();
        return rollout.getState() == RolloutState.ROLLOUT_STATE_UPDATING
                || rollout.getState() == RolloutState.ROLLOUT_STATE_COMPLETED
                        ? rollout.getStepsList().stream().filter(StackStep::getOmitted).map(StackStep::getServiceName)
                        : Stream.empty();
    }

    /**
     * Returns the writable named volumes and bind mounts, except the host's own paths, which many services may mount. A
     * spec without its defaults may lack the mounts' types.
     */
    public static Stream<Mount> writtenMounts(TaskSpec spec) {
        return spec.getContainer().getMountsList().stream()
                .filter(mount -> !mount.getReadOnly() && !mount.getSource().isEmpty()
                        && MountKind.of(mount) != MountKind.HOST_PATH);
    }

    /** Compares the sources as they are written, with their templates. */
    public static boolean haveSameSource(Mount first, Mount second) {
        return BindSources.normalize(first.getSource()).equals(BindSources.normalize(second.getSource()))
                && first.getVolumeOptions().getSubpath().equals(second.getVolumeOptions().getSubpath());
    }
}
