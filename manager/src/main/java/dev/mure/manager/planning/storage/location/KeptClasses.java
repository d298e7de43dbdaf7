package dev.mure.manager.planning.storage.location;

import static dev.mure.manager.planning.storage.location.MountClassifier.classOf;

import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.MountClass;
import dev.mure.v1.MountClass.Kind;
import dev.mure.v1.MountClass.Reason;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.UpdateConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the classes that take precedence over the rule, so that what works keeps working. They pass from revision to
 * revision, because the tasks that showed them do not outlast a restart. An instance serves one snapshot of the state.
 */
final class KeptClasses {

    private final ClusterState state;
    private final Service service;
    /** By source and subpath. The query visits all tasks of the service. */
    private final Map<List<String>, Boolean> replicasShare = new HashMap<>();

    KeptClasses(ClusterState state, Service service) {
        this.state = state;
        this.service = service;
    }

    Optional<MountClass> insteadOf(MountClass byRule, Revision revision, Mount mount) {
        Optional<MountClass> earlier = stored(mount, Reason.EARLIER_RELEASE).or(() -> ofEarlierRelease(mount));
        if (earlier.isPresent()) {
            // A partner may leave.
            return earlier.filter(found -> found.getKind() != byRule.getKind() || byRule.getReason() == Reason.PARTNER);
        }
        if (byRule.getKind() != Kind.EXCLUSIVE) {
            return Optional.empty();
        }
        if (!LocalVolumes.isPerSlot(mount.getSource())
                && (stored(mount, Reason.REPLICAS_SHARE).isPresent() || replicasShare(mount))) {
            return Optional.of(classOf(mount, Kind.SHARED, Reason.REPLICAS_SHARE));
        }
        return servicesShare(revision, mount)
                ? Optional.of(classOf(mount, Kind.SHARED, Reason.SERVICES_SHARE))
                : Optional.empty();
    }

    private boolean servicesShare(Revision revision, Mount mount) {
        Twins twins = new Twins(state);
        return (stored(mount, Reason.SERVICES_SHARE).isPresent() && twins.exist(service, revision, mount))
                || twins.sharingNow(service, mount).isPresent()
                || (unclassified(mount).anyMatch(this::hasHadTasks) && twins.haveShared(service, mount));
    }

    private Optional<MountClass> stored(Mount mount, Reason reason) {
        return state.revisionsOf(service.getId()).stream().flatMap(revision -> revision.getMountClassesList().stream())
                .filter(found -> found.getReason() == reason && found.getTarget().equals(mount.getTarget()))
                .findFirst();
    }

    /** Earlier releases let the tasks of a routed service overlap on any mount. */
    private Optional<MountClass> ofEarlierRelease(Mount mount) {
        boolean overlaps = StoredSpec.hasSeveralReplicas(service) || service.getUpdate().getSharesCount() > 0
                || service.getUpdate().getOrder() == UpdateConfig.Order.START_FIRST;
        return overlaps && unclassified(mount)
                .anyMatch(revision -> MountClassifier.isRouted(service, revision) && hasHadTasks(revision))
                        ? Optional.of(classOf(mount,
                                MountTarget.of(mount.getTarget()).hasScratchWord() ? Kind.SCRATCH : Kind.SHARED,
                                Reason.EARLIER_RELEASE))
                        : Optional.empty();
    }

    /** This release classifies a revision before it creates a task for it. */
    private boolean hasHadTasks(Revision revision) {
        return revision.hasStableAt() || state.tasksOfService(service.getId()).stream()
                .anyMatch(task -> task.getRevision() == revision.getNumber());
    }

    private Stream<Revision> unclassified(Mount mount) {
        return state.revisionsOf(service.getId()).stream()
                .filter(revision -> revision.getMountClassesCount() == 0 && MountWriters
                        .writtenMounts(revision.getTask()).anyMatch(own -> own.getTarget().equals(mount.getTarget())));
    }

    private boolean replicasShare(Mount mount) {
        if (unclassified(mount).anyMatch(Revision::getReplicasShareData)) {
            return true;
        }
        return StoredSpec.hasSeveralReplicas(service)
                && (!service.hasGlobal() || MountedData.isSameOnAllNodes(state, service, mount))
                && replicasShare.computeIfAbsent(List.of(mount.getSource(), mount.getVolumeOptions().getSubpath()),
                        _ -> ExclusiveReplicas.shareNow(state, service, mount));
    }
}
