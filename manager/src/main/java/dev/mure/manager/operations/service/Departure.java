package dev.mure.manager.operations.service;

import dev.mure.manager.planning.storage.location.ImageVolumes;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.ReleasedSources;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.MountKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A change after which a service's tasks may no longer find a volume or a directory that they have written.
 *
 * @param old the stored mount, with its source expanded
 * @param replacement what the tasks get at that target instead, expanded; empty if no known data is there
 */
record Departure(VolumeClient stored, VolumeClient next, Mount old, Optional<Mount> replacement) {

    /** Returns the departures of one service, whatever the data and the consent are. */
    static List<Departure> of(ClusterState state, VolumeClient stored, VolumeClient next) {
        List<Departure> departures = new ArrayList<>();
        for (Mount mount : stored.task().getContainer().getMountsList()) {
            if (!MountKind.of(mount).isWritten() || LocalVolumes.isTemporary(mount) || stored.isScratch(state, mount)) {
                continue;
            }
            Optional<Mount> successor = covering(next, mount);
            List<Mount> before = stored.expand(state, mount);
            List<Mount> after = successor.map(found -> next.expand(state, found)).orElse(List.of());
            boolean perSlot = successor.filter(found -> LocalVolumes.isPerSlot(found.getSource())).isPresent();
            for (int slot = 0; slot < before.size(); slot++) {
                if (successor.isEmpty()) {
                    departures.add(new Departure(stored, next, before.get(slot), Optional.empty()));
                } else if (!after.isEmpty() && (!perSlot || slot < after.size())) {
                    departures.add(
                            new Departure(stored, next, before.get(slot),
                                    atTargetOf(before.get(slot), after.get(perSlot ? slot : 0))));
                }
            }
        }
        departures.removeIf(departure -> departure.keepsSource() && !departure.mayLeaveNode());
        return departures;
    }

    /** Returns the innermost mount at or above the target, unless it is temporary. */
    private static Optional<Mount> covering(VolumeClient client, Mount old) {
        return client.task().getContainer().getMountsList().stream()
                .filter(mount -> (ImageVolumes.target(old) + '/').startsWith(ImageVolumes.target(mount) + '/'))
                .max(Comparator.comparingInt(mount -> ImageVolumes.target(mount).length()))
                .filter(mount -> !LocalVolumes.isTemporary(mount));
    }

    /** Returns the part of a mount that is at the old target. The nodes report no part of a volume. */
    private static Optional<Mount> atTargetOf(Mount old, Mount covering) {
        String part = ImageVolumes.target(old).substring(ImageVolumes.target(covering).length());
        if (part.isEmpty()) {
            return Optional.of(covering);
        }
        return isPath(covering)
                ? Optional.of(covering.toBuilder().setSource(BindSources.normalize(covering.getSource() + part))
                        .setTarget(old.getTarget()).build())
                : Optional.of(old).filter(_ -> location(old).equals(location(covering) + part));
    }

    boolean keepsSource() {
        return replacement.filter(mount -> mount.getSource().equals(old.getSource())).isPresent();
    }

    /** True if both leave the same data for the same replacement. */
    boolean isLike(Departure other) {
        return old.getSource().equals(other.old.getSource())
                && replacement.map(Mount::getSource).equals(other.replacement.map(Mount::getSource));
    }

    private static String location(Mount mount) {
        String subpath = mount.getVolumeOptions().getSubpath();
        return mount.getSource() + (subpath.isEmpty() ? "" : '/' + subpath);
    }

    boolean isAtSameTarget(Mount mount) {
        return ImageVolumes.target(mount).equals(ImageVolumes.target(old));
    }

    /** A task waits for its volume whatever its constraints are, but starts without a directory that they exclude. */
    private boolean mayLeaveNode() {
        return isPath(old) && !ReleasedSources.needsRelease(next.service()) && !stored.task().getPlacement()
                .getConstraintsList().equals(next.task().getPlacement().getConstraintsList());
    }

    boolean isIntended() {
        return next.task().getPlacement().getVolumesElsewhere() || (ReleasedSources.needsRelease(stored.service())
                ? ReleasedSources.isReleased(stored, old.getSource())
                : stored.replicas() == 0 || next.replicas() == 0);
    }

    /** Returns the volumes and paths whose content decides. */
    Stream<Mount> mounts() {
        return Stream.concat(Stream.of(old), replacement.stream());
    }

    static boolean isPath(Mount mount) {
        return mount.getType() == Mount.Type.BIND;
    }
}
