package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.MountKind;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;

/**
 * Identifies the data behind a mount, so that two tasks write the same data if their values are equal.
 *
 * @param source with its templates expanded
 * @param nodeId empty for shared storage, which is the same on all nodes
 */
public record MountedData(String source, String subpath, String nodeId) {

    /** Returns the data that the task has at one of its mounts if it runs on the node. */
    public static MountedData of(ClusterState state, Task task, Mount mount, String nodeId) {
        Task placed = task.toBuilder().setNodeId(nodeId).build();
        Service service = state.service(task.getServiceId()).orElseGet(Service::getDefaultInstance);
        return new MountedData(BindSources.normalize(ExpandedSpec.expand(state, placed, mount.getSource())),
                mount.getVolumeOptions().getSubpath(), isShared(state, service, mount, nodeId) ? "" : nodeId);
    }

    /** Returns all that the task writes if it runs on the node. */
    public static List<MountedData> writtenBy(ClusterState state, Task task, String nodeId) {
        return state.revision(task.getServiceId(), task.getRevision()).stream()
                .flatMap(revision -> MountWriters.writtenMounts(revision.getTask()))
                .map(mount -> of(state, task, mount, nodeId)).toList();
    }

    /** True if tasks on all nodes have the same data at this mount. */
    public static boolean isSameOnAllNodes(ClusterState state, Service service, Mount mount) {
        return isShared(state, service, mount, "") && !LocalVolumes.isPerNodeOrTask(mount.getSource());
    }

    private static boolean isShared(ClusterState state, Service service, Mount mount, String nodeId) {
        return mount.getType() == Mount.Type.BIND
                ? PathCopies.of(state, service).kindOn(nodeId,
                        BindSources.normalize(mount.getSource())) == MountKind.SHARED_DIRECTORY
                : !LocalVolumes.isLocal(mount);
    }

    public boolean isOnSharedStorage() {
        return nodeId.isEmpty();
    }

    DataClaim claim() {
        return source.startsWith("/") ? DataClaim.HostPath.of(source) : new DataClaim.Volume(source);
    }

    /** Returns, for example, {@code volume pg} or {@code /srv/db}. */
    public String describe() {
        return source.startsWith("/") ? source : "volume " + source;
    }
}
