package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.spec.MountKind;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.RoutingLabels;
import dev.mure.spec.ShareVolumes;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import dev.mure.v1.MountClass;
import dev.mure.v1.MountClass.Kind;
import dev.mure.v1.MountClass.Reason;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a service's mounts are scratch, shared or exclusive; the manual has the rule. Neither the service nor
 * its revision need be stored. An instance serves one snapshot of the state.
 */
final class MountClassifier {

    private final ClusterState state;
    private final Service service;
    private final ShareVolumes choice;
    private final PathCopies paths;
    private final KeptClasses kept;

    MountClassifier(ClusterState state, Service service) {
        this.state = state;
        this.service = service;
        this.choice = ShareVolumes.of(service);
        this.paths = PathCopies.of(state, service);
        this.kept = new KeptClasses(state, service);
    }

    static MountClass classOf(Mount mount, Kind kind, Reason reason) {
        return MountClass.newBuilder().setTarget(mount.getTarget()).setKind(kind).setReason(reason).build();
    }

    /** Classifies the mounts whose data a later task reads. */
    List<MountClass> classify(Revision revision) {
        return revision.getTask().getContainer().getMountsList().stream().filter(mount -> kindOf(mount).isWritten())
                .map(mount -> classify(revision, mount)).toList();
    }

    MountClass classify(Revision revision, Mount mount) {
        MountTarget target = MountTarget.of(mount.getTarget());
        Kind unrestricted = target.isScratch() ? Kind.SCRATCH : Kind.SHARED;
        if (!canBeExclusive(mount)) {
            return classOf(mount, unrestricted, Reason.TARGET);
        }
        Optional<Boolean> shares = choiceFor(choice, mount);
        if (shares.isPresent()) {
            return classOf(mount, shares.get() ? unrestricted : Kind.EXCLUSIVE, Reason.CHOICE);
        }
        MountClass byRule = target.isScratch()
                ? classOf(mount, Kind.SCRATCH, Reason.TARGET)
                : classifyData(revision, mount, target);
        return kept.insteadOf(byRule, revision, mount).orElse(byRule);
    }

    /** Returns true if the user lets tasks share the mount, false if not, and empty if the rule decides. */
    static Optional<Boolean> choiceFor(ShareVolumes setting, Mount mount) {
        return setting.targets().stream().map(MountTarget::of).anyMatch(MountTarget.of(mount.getTarget())::equals)
                ? Optional.of(true)
                : setting.all();
    }

    private MountClass classifyData(Revision revision, Mount mount, MountTarget target) {
        Optional<Reason> exclusive = exclusiveReason(revision, target);
        if (exclusive.isEmpty()) {
            return classOf(mount, Kind.SHARED, Reason.TARGET);
        }
        Optional<Reason> shared = target.isDatabaseDirectory() ? Optional.empty() : sharedReason(revision, mount);
        return shared.map(reason -> classOf(mount, Kind.SHARED, reason))
                .orElseGet(() -> classOf(mount, Kind.EXCLUSIVE, exclusive.get()));
    }

    private Optional<Reason> exclusiveReason(Revision revision, MountTarget target) {
        if (target.isBelowVarLib() || target.isNamedForData()) {
            return Optional.of(Reason.TARGET);
        }
        if (target.overlapsVolumeOf(revision.getImageDetails())) {
            return Optional.of(Reason.IMAGE_VOLUME);
        }
        return ImageVolumes.areKnown(revision) || StoredSpec.hasSeveralReplicas(service)
                ? Optional.empty()
                : Optional.of(Reason.UNKNOWN_IMAGE);
    }

    private Optional<Reason> sharedReason(Revision revision, Mount mount) {
        boolean several = StoredSpec.hasSeveralReplicas(service);
        boolean createdWithSeveral =
                service.hasCreatedWithSeveralReplicas() ? service.getCreatedWithSeveralReplicas() : several;
        if (createdWithSeveral && isRouted(service, revision)) {
            return Optional.of(Reason.ROUTED_REPLICAS);
        }
        ContainerSpec own = revision.getTask().getContainer();
        return Partners.of(state, service, own, mount)
                .anyMatch(partner -> several || Twins.haveSameRepository(own, partner))
                        ? Optional.of(Reason.PARTNER)
                        : Optional.empty();
    }

    /** A file that was written for Compose has the labels of its proxy on the containers. */
    static boolean isRouted(Service service, Revision revision) {
        return service.getEndpoint().getDomainsCount() > 0 || RoutingLabels.routeRequests(service.getLabelsList())
                || RoutingLabels.routeRequests(revision.getTask().getContainer().getLabelsList());
    }

    /** Leaves out jobs, single files, sockets, and volumes that no later task sees. */
    private boolean canBeExclusive(Mount mount) {
        MountKind kind = kindOf(mount);
        return !service.hasJob() && kind.isWritten() && !kind.isFile() && !LocalVolumes.isTemporary(mount);
    }

    private MountKind kindOf(Mount mount) {
        return MountKind.of(mount, path -> paths.kindOn("", path));
    }
}
