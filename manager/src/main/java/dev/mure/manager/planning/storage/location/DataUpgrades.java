package dev.mure.manager.planning.storage.location;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.MountKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Meta;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.StackStep;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Detects a new image that may have converted a service's data, so that an earlier image cannot read the data. */
public final class DataUpgrades {
    private DataUpgrades() {}

    /** True if the service's image has started on its data, and the earlier revision has another image. */
    public static boolean isRevertedBy(ClusterState state, Service service, Revision earlier) {
        return state.currentRevision(service).filter(current -> changesImageOnData(state, service, earlier, current)
                && hasStarted(state, current)).isPresent();
    }

    /** True if the service has other people's software on its data, and the earlier revision has another image. */
    public static boolean isDowngrade(ClusterState state, Service service, Revision earlier) {
        return state.currentRevision(service)
                .filter(current -> current.getTask().getContainer().getPushedImage().isEmpty()
                        && changesImageOnData(state, service, earlier, current))
                .isPresent();
    }

    /** Returns the revision that the service has left, if the earlier image has then failed on the data. */
    public static Optional<Revision> leftByFailedRollback(ClusterState state, Service service) {
        return leftByOwnRollback(state, service).or(() -> leftByRollbackOfStack(state, service));
    }

    /** The stack still knows of the failure after a rotation or a retry has replaced the service's rollout. */
    private static Optional<Revision> leftByRollbackOfStack(ClusterState state, Service service) {
        boolean stepFailed = state.objects(NamedObject.KindCase.STACK).stream()
                .flatMap(stack -> stack.getStack().getRollout().getStepsList().stream())
                .anyMatch(step -> step.getProgress() == StackStep.Progress.FAILED
                        && step.getServiceName().equals(service.getName()));
        boolean updateFailed = state.rollout(service.getId())
                .filter(rollout -> isFailureOfProgram(state, rollout.getFailure())).isPresent();
        Optional<Revision> crashing = state.currentRevision(service)
                .filter(current -> stepFailed && (updateFailed || tasksOf(state, current).stream()
                        .anyMatch(task -> task.getStatus().getFailure() == FailureKind.FAILURE_KIND_APPLICATION)));
        return crashing.flatMap(current -> state.revisionsOf(service.getId()).stream()
                .filter(left -> left.getRejected() && changesImageOnData(state, service, current, left)
                        && (hasStarted(state, left) || tasksOf(state, left).isEmpty()))
                .max(Comparator.comparingLong(Revision::getNumber)));
    }

    private static Optional<Revision> leftByOwnRollback(ClusterState state, Service service) {
        Rollout rollback = state.rollout(service.getId()).orElseGet(Rollout::getDefaultInstance);
        Optional<Revision> current = state.currentRevision(service);
        if (rollback.getState() != RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED || current.isEmpty()
                || rollback.getToRevision() != service.getRevision()
                || !isFailureOfProgram(state, rollback.getFailure())) {
            return Optional.empty();
        }
        // The crash loop soon pushes the tasks of that revision out of the history.
        return state.revision(service.getId(), rollback.getFromRevision())
                .filter(left -> changesImageOnData(state, service, current.get(), left))
                .filter(left -> hasStarted(state, left) || tasksOf(state, left).isEmpty());
    }

    /** A task that started but missed its start deadline has no kind of failure. */
    private static boolean isFailureOfProgram(ClusterState state, RolloutFailure failure) {
        return failure.getKind() == FailureKind.FAILURE_KIND_APPLICATION
                || (failure.getKind() == FailureKind.FAILURE_KIND_NONE && !failure.getTaskId().isEmpty()
                        && state.task(failure.getTaskId()).map(TaskStates::hasStarted).orElse(true));
    }

    private static boolean changesImageOnData(ClusterState state, Service service, Revision earlier, Revision later) {
        return !service.hasJob() && !hasSameImage(earlier, later)
                && !dataMounts(state, service, later).isEmpty();
    }

    /** Returns the mounts whose data the revision's image may convert. */
    public static List<Mount> dataMounts(ClusterState state, Service service, Revision revision) {
        PathCopies copies = PathCopies.of(state, service);
        List<String> nodeIds = state.tasksOfService(service.getId()).stream().filter(TaskStates::hasStarted)
                .map(Task::getNodeId).distinct().toList();
        boolean runsAlone = !startsFirst(state, service) && !hasSeveralReplicas(state, service);
        List<Mount> mounts = new ArrayList<>();
        for (Mount mount : revision.getTask().getContainer().getMountsList()) {
            if (MountClasses.isScratch(state, service, revision, mount)) {
                continue;
            }
            for (String nodeId : nodeIds.isEmpty() ? List.of("") : nodeIds) {
                MountKind kind = MountKind.of(mount, path -> copies.kindOn(nodeId, path));
                // Unlike a configuration file, a database in one file has a single writer, and changes while that runs.
                if (kind.isFile()
                        ? runsAlone && copies.changedAfter(nodeId, BindSources.normalize(mount.getSource()),
                                oldTaskMillis(state, revision))
                        : kind.isWritten()) {
                    mounts.add(mount);
                    break;
                }
            }
        }
        return mounts;
    }

    /** True if the service's owner lets old and new images serve from the same data, so that both can read it. */
    public static boolean mixesImages(ClusterState state, Service service) {
        return startsFirst(state, service) && hasSeveralReplicas(state, service);
    }

    private static boolean startsFirst(ClusterState state, Service service) {
        return service.getUpdate().getOrder() == UpdateConfig.Order.START_FIRST
                && MountClasses.exclusive(state, service).isEmpty();
    }

    private static boolean hasSeveralReplicas(ClusterState state, Service service) {
        return service.hasGlobal()
                ? state.liveTasksByNode(service.getId()).size() > 1
                : service.getReplicated().getReplicas() > 1;
    }

    /**
     * Returns the wall time at which the last task before an upgrade was created; without a task history, its revision.
     * The time at which the task was running would miss what it wrote before it became healthy.
     */
    private static long oldTaskMillis(ClusterState state, Revision upgrade) {
        List<Meta> earlier = new ArrayList<>();
        for (Revision revision : state.revisionsOf(upgrade.getServiceId())) {
            if (!hasSameImage(revision, upgrade)) {
                if (revision.getStable()) {
                    earlier.add(revision.getMeta());
                }
                tasksOf(state, revision).stream().filter(TaskStates::hasStarted)
                        .forEach(task -> earlier.add(task.getMeta()));
            }
        }
        return earlier.stream().filter(meta -> meta.getCreatedVersion() < upgrade.getMeta().getCreatedVersion())
                .mapToLong(meta -> Timestamps.toMillis(meta.getCreatedAt())).max().orElse(0);
    }

    /** Any revision with the image counts, because a rotation may have created a newer one. */
    private static boolean hasStarted(ClusterState state, Revision release) {
        for (Revision revision : state.revisionsOf(release.getServiceId())) {
            if (hasSameImage(revision, release) && (revision.getStable()
                    || tasksOf(state, revision).stream().anyMatch(TaskStates::hasStarted))) {
                return true;
            }
        }
        return false;
    }

    private static List<Task> tasksOf(ClusterState state, Revision revision) {
        return state.tasksOfService(revision.getServiceId()).stream()
                .filter(task -> task.getRevision() == revision.getNumber()).toList();
    }

    private static boolean hasSameImage(Revision first, Revision second) {
        ContainerSpec one = first.getTask().getContainer();
        ContainerSpec other = second.getTask().getContainer();
        return ImageName.isSameImage(one.getImage(), other.getImage())
                && one.getPushedImage().equals(other.getPushedImage())
                && (first.getImageDigest().isEmpty() || second.getImageDigest().isEmpty()
                        || first.getImageDigest().equals(second.getImageDigest()));
    }
}
