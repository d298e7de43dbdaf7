package dev.mure.manager.planning.storage;

import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;

/** Detects tasks that write to the same data. */
public final class SharedData {

    private SharedData() {}

    /** A path counts also across nodes, because it may be on a network file system. */
    public static boolean isWrittenByBoth(ClusterState state, Task first, Task second) {
        List<DataClaim> reachable = new ArrayList<>(writtenBy(state, first));
        if (!first.getNodeId().equals(second.getNodeId())) {
            reachable.removeAll(LocalVolumes.of(state, first).stream().map(DataClaim.Volume::new).toList());
        }
        return writtenBy(state, second).stream().anyMatch(claim -> reachable.stream().anyMatch(claim::overlaps));
    }

    /** Omits the host's own paths, such as sockets. */
    private static List<DataClaim> writtenBy(ClusterState state, Task task) {
        List<String> paths = state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> BindSources.writable(revision.getTask())).orElse(List.of());
        return RunData.claims(state, task, mount -> !mount.getReadOnly()
                && (mount.getType() != Mount.Type.BIND || paths.contains(BindSources.normalize(mount.getSource()))));
    }
}
