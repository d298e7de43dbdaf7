package dev.mure.manager.state.spec;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.TaskSpec;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the services of a stack that write the same volume or directory. Jobs do not count. */
public final class StackWriters {

    private static final Pattern PER_SERVICE_TEMPLATE = Pattern.compile("\\{\\{.*\\.Service\\b");

    private StackWriters() {}

    /** True if another service of the stack writes the mount's data, or will after the deployment under way. */
    public static boolean hasOtherWriter(ClusterState state, Service service, Mount mount) {
        Optional<String> stack = StackLabel.stackOf(service.getLabelsList());
        if (stack.isEmpty() || PER_SERVICE_TEMPLATE.matcher(mount.getSource()).find()) {
            return false;
        }
        Stream<TaskSpec> stored = members(state, stack.get(), mount.getSource())
                .filter(other -> !other.getName().equals(service.getName()) && !other.hasJob() && !other.getRemoved())
                .flatMap(other -> state.currentRevision(other).stream()).map(Revision::getTask);
        Stream<TaskSpec> pending = state.objectNamed(NamedObject.KindCase.STACK, stack.get()).stream()
                .flatMap(StackWriters::pendingSpecs).filter(spec -> !spec.getName().equals(service.getName()))
                .map(ServiceSpec::getTask);
        return Stream.concat(stored, pending).flatMap(StackWriters::writtenMounts)
                .anyMatch(other -> sourceOf(other).equals(sourceOf(mount))
                        && other.getVolumeOptions().getSubpath().equals(mount.getVolumeOptions().getSubpath()));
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

    /** Returns the writable named volumes and bind mounts. A spec without its defaults may lack the mounts' types. */
    public static Stream<Mount> writtenMounts(TaskSpec spec) {
        return spec.getContainer().getMountsList().stream()
                .filter(mount -> !mount.getReadOnly() && !mount.getSource().isEmpty());
    }

    private static String sourceOf(Mount mount) {
        return BindSources.normalize(mount.getSource());
    }
}
