package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.MountKind;
import dev.mure.manager.state.spec.StackWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.RoutingLabels;
import dev.mure.spec.ShareVolumes;
import dev.mure.v1.Mount;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Classifies a service's writable volumes and directories. An <em>exclusive</em> mount looks like a database's, so only
 * one task may write its data at a time. A <em>scratch</em> mount looks like logs or a cache. The manual has the rules.
 *
 * <p>No query scans the state, and {@code Changes} reports a service whenever the result may have changed.
 */
public final class ExclusiveMounts {

    private static final Pattern NON_LETTERS = Pattern.compile("[^a-z]+");
    private static final Set<String> SCRATCH_WORDS = Set.of("log", "logs", "cache", "tmp");
    private static final Pattern PER_TASK_TEMPLATE = Pattern.compile("\\{\\{.*\\.Task\\.(?:ID|Name)\\b");

    private ExclusiveMounts() {}

    /** Returns the exclusive mounts of the service's current revision. */
    public static List<Mount> of(ClusterState state, Service service) {
        return state.currentRevision(service).map(revision -> of(state, service, revision)).orElse(List.of());
    }

    /** Returns the exclusive mounts of the task's revision, with unexpanded sources. */
    public static List<Mount> of(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .filter(revision -> revision.getTask().getContainer().getMountsCount() > 0)
                .flatMap(revision -> state.service(task.getServiceId()).map(service -> of(state, service, revision)))
                .orElse(List.of());
    }

    public static List<Mount> of(ClusterState state, Service service, Revision revision) {
        return revision.getTask().getContainer().getMountsList().stream()
                .filter(mount -> isExclusive(state, service, revision, mount)).toList();
    }

    /** Returns the targets of the exclusive mounts, for users. */
    public static List<String> targets(ClusterState state, Service service, Revision revision) {
        return of(state, service, revision).stream().map(Mount::getTarget).toList();
    }

    /** The service and its revision need not be stored. A job has no exclusive mounts. */
    public static boolean isExclusive(ClusterState state, Service service, Revision revision, Mount mount) {
        return isMeantForOneWriter(state, service, revision, mount)
                && (LocalVolumes.isPerSlot(mount.getSource()) || !keepsSharing(state, service));
    }

    /** True if the mount is exclusive, or would be if the service's replicas did not {@link #keepsSharing share}. */
    public static boolean isMeantForOneWriter(ClusterState state, Service service, Revision revision, Mount mount) {
        return looksLikeDatabase(service, revision, mount) && isVolumeOrDirectory(state, service, mount)
                && (ShareVolumes.of(service).isPresent() || !StackWriters.hasOtherWriter(state, service, mount));
    }

    /** The part of the rule that needs only the service. It suffices to tell that another instance must not write. */
    public static boolean looksLikeDatabase(Service service, Revision revision, Mount mount) {
        return !service.hasJob() && RunData.isWritable(mount) && ShareVolumes.of(service).map(shares -> !shares)
                .orElseGet(() -> hasDataTarget(revision, mount) && !isWebsite(service, revision));
    }

    /** True if the replicas shared their data before it came to count as exclusive, and the user has made no choice. */
    public static boolean keepsSharing(ClusterState state, Service service) {
        return state.revisionsOf(service.getId()).stream().anyMatch(Revision::getReplicasShareData)
                && ShareVolumes.of(service).isEmpty();
    }

    /** True if the target looks like logs or a cache. Such a mount may still be exclusive. */
    public static boolean isScratch(Mount mount) {
        return words(mount.getTarget()).anyMatch(SCRATCH_WORDS::contains);
    }

    /** Leaves out single files, sockets, and volumes that no later task sees. */
    private static boolean isVolumeOrDirectory(ClusterState state, Service service, Mount mount) {
        MountKind kind = MountKind.of(mount, path -> PathCopies.of(state, service).kindOn("", path));
        return kind.isWritten() && !kind.isFile() && !LocalVolumes.isInMemory(mount)
                && !PER_TASK_TEMPLATE.matcher(mount.getSource()).find();
    }

    private static boolean hasDataTarget(Revision revision, Mount mount) {
        String target = BindSources.normalize(mount.getTarget());
        DataClaim path = DataClaim.HostPath.of(target);
        return words(target.substring(target.lastIndexOf('/') + 1)).anyMatch(word -> word.endsWith("data"))
                || revision.getImageDetails().getVolumesList().stream().map(DataClaim.HostPath::of)
                        .anyMatch(path::overlaps);
    }

    /** A file that was written for Compose has the labels of its proxy on the containers. */
    private static boolean isWebsite(Service service, Revision revision) {
        return service.getEndpoint().getDomainsCount() > 0 || RoutingLabels.routeRequests(service.getLabelsList())
                || RoutingLabels.routeRequests(revision.getTask().getContainer().getLabelsList());
    }

    private static Stream<String> words(String path) {
        return NON_LETTERS.splitAsStream(path.toLowerCase(Locale.ROOT));
    }
}
