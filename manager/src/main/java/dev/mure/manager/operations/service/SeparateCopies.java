package dev.mure.manager.operations.service;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.storage.location.ExcludedCopies;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Refuses services whose constraints force separate copies of one new volume, unless one of them asks for copies. Once a
 * volume has a record, a task that cannot reach its node waits instead.
 */
final class SeparateCopies {

    private SeparateCopies() {}

    static void refuse(ClusterState state, Optional<VolumeClient> stored, VolumeClient next,
            Supplier<PlannedServices> after) throws RejectedException {
        for (Mount mount : next.task().getContainer().getMountsList()) {
            if (!expectsOneCopy(state, next, mount) || MountWriters.isPerService(mount) || next.expand(state, mount)
                    .stream().allMatch(each -> ExcludedCopies.recordWithHolders(state, each.getSource()).isPresent())
                    || stored.filter(old -> isUnchanged(old, next, mount)).isPresent()) {
                continue;
            }
            for (VolumeClient other : after.get().mounting(mount.getSource())) {
                if (areApart(state, next, other) && other.task().getContainer().getMountsList().stream()
                        .anyMatch(theirs -> MountWriters.haveSameSource(mount, theirs)
                                && !(mount.getReadOnly() && theirs.getReadOnly())
                                && expectsOneCopy(state, other, theirs))) {
                    throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "service " + next.name()
                            + " and " + describe(other, next) + " would get separate copies of volume "
                            + mount.getSource()
                            + ", because their constraints allow no common node: allow one, use network storage, or"
                            + " give each service its own volume");
                }
            }
        }
    }

    /** A deployer may not see the services of other stacks. */
    private static String describe(VolumeClient other, VolumeClient own) {
        return StackLabel.stackOf(own.service().getLabelsList())
                .filter(stack -> !StackLabel.belongsTo(other.service().getLabelsList(), stack))
                .map(_ -> "a service outside the stack").orElse("service " + other.name());
    }

    private static boolean expectsOneCopy(ClusterState state, VolumeClient client, Mount mount) {
        return mount.getType() == Mount.Type.VOLUME && LocalVolumes.isLocal(mount) && !LocalVolumes.isTemporary(mount)
                && mount.getVolumeOptions().getDriverConfig().getOptionsCount() == 0
                && client.replicas() > 0 && !client.asksForSeparateCopies() && !client.isScratch(state, mount);
    }

    private static boolean isUnchanged(VolumeClient old, VolumeClient next, Mount mount) {
        return old.replicas() > 0 && LocalVolumes.uses(old.task(), mount.getSource()) && old.task().getPlacement()
                .getConstraintsList().equals(next.task().getPlacement().getConstraintsList());
    }

    /** A service that has no node at all only waits. */
    private static boolean areApart(ClusterState state, VolumeClient first, VolumeClient second) {
        List<Node> nodes = state.nodes().stream().filter(Node::hasDescription).toList();
        return nodes.stream().anyMatch(first::mayRunOn) && nodes.stream().anyMatch(second::mayRunOn)
                && nodes.stream().filter(first::mayRunOn).noneMatch(second::mayRunOn);
    }
}
