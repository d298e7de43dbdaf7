package dev.mure.manager.planning.storage;

import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.storage.backups.BackupMoves;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.DataUse;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BindRecord;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.PathCopy;
import dev.mure.v1.PathDeparture;
import dev.mure.v1.PathUse;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.SoleCopy;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Finds the data that the cluster has only on one node: volumes, backups, pushed images and directories. */
public final class SoleCopies {
    private static final int SHORT_DIGEST_LENGTH = 12;

    private final ClusterState state;
    private final Node node;
    private final String quotedNode;
    private final List<SoleCopy> copies = new ArrayList<>();
    private final Map<String, List<DataUse>> usesBySource;

    private SoleCopies(ClusterState state, Node node) {
        this.state = state;
        this.node = node;
        this.quotedNode = ShellQuoting.quote(NodeReference.of(state, node));
        this.usesBySource = DataUse.bySource(state);
    }

    /** Returns the data for which the node is needed. A copy on a node that is drained or down does not count. */
    public static List<SoleCopy> on(ClusterState state, String nodeId) {
        return state.node(nodeId).map(node -> new SoleCopies(state, node).find()).orElse(List.of());
    }

    /** Returns the data of which no copy is left without the node. */
    public static List<SoleCopy> lostWith(ClusterState state, String nodeId) {
        return on(state, nodeId).stream().filter(copy -> !copy.getOnUnavailableNodes()).toList();
    }

    public static List<String> names(List<SoleCopy> copies, SoleCopy.Kind kind) {
        return copies.stream().filter(copy -> copy.getKind() == kind).map(SoleCopy::getName).toList();
    }

    private List<SoleCopy> find() {
        VolumeRecords.onNode(state, node.getId()).forEach(this::addVolume);
        state.objects(NamedObject.KindCase.VOLUME).forEach(this::addExcludedCopy);
        BackupRecords.all(state).forEach(this::addBackups);
        PushedImages.all(state).forEach(this::addImage);
        state.services().stream().sorted(Comparator.comparing(Service::getName)).forEach(this::addDirectories);
        return copies;
    }

    private static SoleCopy.Builder copy(SoleCopy.Kind kind, String name, String description) {
        return SoleCopy.newBuilder().setKind(kind).setName(name).setDescription(description);
    }

    private void addVolume(NamedObject volume) {
        String name = volume.getName();
        VolumeHolder holder = VolumeRecords.holder(volume, node.getId()).orElseThrow();
        if (holder.getDeleting() || (holder.getOutdated() && !isLastCopy(name))) {
            return;
        }
        SoleCopy.Builder copy = copy(SoleCopy.Kind.VOLUME, name, "volume " + name).setIrreplaceable(!isScratch(name));
        if (holder.getOutdated()) {
            copy.setDescription("the outdated copy of volume " + name).setHint("the current data was lost");
        } else if (VolumeRecords.bindsTasks(state, holder)) {
            copy.setMovable(true);
        } else if (VolumeRecords.users(holder).findAny().isPresent()) {
            copy.setHint("a global service has its own on each node").setIrreplaceable(false);
        } else {
            copy.setDescription("unused volume " + name)
                    .setHint("'mure volume move --from " + quotedNode + ' ' + name + " NODE' moves it");
        }
        copies.add(copy.build());
    }

    private boolean isScratch(String volume) {
        List<DataUse> writers = usesBySource.getOrDefault(volume, List.of()).stream()
                .filter(use -> !use.mount().getReadOnly()).toList();
        return !writers.isEmpty() && writers.stream().allMatch(use -> use.client().isScratch(state, use.mount()));
    }

    /** An outdated copy counts only after the current data was lost. */
    private boolean isLastCopy(String volume) {
        return VolumeRecords.newestOutdatedNodeId(state, volume).equals(Optional.of(node.getId()))
                && BackupRecords.currentHolders(state, volume).stream()
                        .allMatch(holder -> state.node(holder.getNodeId()).isEmpty());
    }

    /** No task has used such a copy, so the cluster manages it no more than a directory. */
    private void addExcludedCopy(NamedObject volume) {
        if (volume.getVolume().getExcludedCopy().getNodeId().equals(node.getId())
                && VolumeRecords.holder(volume, node.getId()).isEmpty()) {
            copies.add(copy(SoleCopy.Kind.DIRECTORY, volume.getName(), "the earlier data of volume " + volume.getName())
                    .setHint("its service started without it; copy it by hand if you need it")
                    .setIrreplaceable(!isScratch(volume.getName())).build());
        }
    }

    private void addBackups(NamedObject record) {
        List<BackupLocation> locations = record.getVolumeBackups().getLocationsList().stream()
                .filter(location -> location.getNodeId().equals(node.getId())
                        && (BackupPolicies.hasSnapshots(location) || location.hasMove()))
                .toList();
        if (locations.isEmpty()) {
            return;
        }
        Optional<String> problem = BackupMoves.findProblem(state, node);
        Optional<String> error = locations.stream()
                .map(location -> location.hasMove() ? location.getMove().getError() : location.getMoveError())
                .filter(text -> !text.isEmpty()).findFirst();
        copies.add(copy(SoleCopy.Kind.BACKUPS, record.getName(), "the backups of volume " + record.getName())
                .setIrreplaceable(true)
                .setMovable(problem.isEmpty())
                .setMoving(locations.stream().anyMatch(BackupLocation::hasMove))
                .setHint(problem.or(() -> error).orElse(""))
                .build());
    }

    private void addImage(NamedObject image) {
        String digest = PushedImages.digest(image);
        if (!ImageCopies.hasCopy(node, digest)) {
            return;
        }
        String hex = digest.substring(digest.indexOf(':') + 1);
        SoleCopy.Builder copy = copy(SoleCopy.Kind.IMAGE, image.getName(), "image " + image.getName() + " ("
                + hex.substring(0, Math.min(hex.length(), SHORT_DIGEST_LENGTH)) + ')');
        boolean hasSource = ImageCopies.hasSource(state, digest);
        for (Node other : state.nodes()) {
            if (other.getId().equals(node.getId()) || other.getLeaving()) {
                continue;
            }
            boolean drained = other.getAvailability() == Node.Availability.DRAIN;
            if (!drained && ImageCopies.isSource(other, digest)) {
                return;
            }
            if (ImageCopies.hasCopy(other, digest)) {
                copy.setOnUnavailableNodes(true);
            } else if (hasSource && !drained && ImageCopies.canKeep(other, digest)
                    && !ImageCopies.isFailing(other, digest)) {
                copy.setMovable(true)
                        .setMoving(copy.getMoving() || image.getImage().getKeeperIdsList().contains(other.getId()));
            }
        }
        if (!copy.getMovable()) {
            copy.setHint("no node that is in use can fetch and store a copy");
        }
        copies.add(copy.build());
    }

    private void addDirectories(Service service) {
        BindRecord record = BindRecords.of(state, service.getId());
        Map<String, String> hints = new TreeMap<>();
        for (PathDeparture departure : record.getDeparturesList()) {
            if (departure.getFromNodeId().equals(node.getId()) && !departure.getIntended()) {
                departure.getPathsList().forEach(path -> hints.put(path, "copy it by hand if you need it, then run"
                        + " 'mure service update --force " + service.getName() + "'"));
            }
        }
        for (PathUse use : record.getUsesList()) {
            if (use.getNodeId().equals(node.getId())) {
                hints.put(use.getPath(), "copy it by hand if you need it");
            }
        }
        hints.forEach((path, hint) -> {
            PathCopies paths = PathCopies.of(state, service);
            if (!paths.isShared(node.getId(), path)) {
                String noun = paths.kindOn(node.getId(), path).isFile() ? "file " : "directory ";
                copies.add(copy(SoleCopy.Kind.DIRECTORY, path, noun + path + " of service " + service.getName())
                        .setHint(hint).setIrreplaceable(isIrreplaceable(service, paths, path)).build());
            }
        });
    }

    /** A path that is not exclusive, and has content on other nodes too, is usually a configuration without ':ro'. */
    private boolean isIrreplaceable(Service service, PathCopies paths, String path) {
        Revision revision = state.currentRevision(service).orElseGet(Revision::getDefaultInstance);
        List<Mount> mounts = revision.getTask().getContainer().getMountsList().stream()
                .filter(mount -> BindSources.normalize(mount.getSource()).equals(path)).toList();
        if (mounts.stream().anyMatch(mount -> MountClasses.isExclusive(state, service, revision, mount))) {
            return true;
        }
        return (mounts.isEmpty()
                || !mounts.stream().allMatch(mount -> MountClasses.isScratch(state, service, revision, mount)))
                && state.nodes().stream()
                        .noneMatch(other -> !other.getId().equals(node.getId()) && !other.getLeaving()
                                && paths.is(other.getId(), path, PathCopy.Kind.CONTENT));
    }
}
