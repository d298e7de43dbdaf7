package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.spec.MountKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;

/** Finds the tasks that {@linkplain MountKind#isWritten write} to the same data. */
public final class WrittenData {

    private WrittenData() {}

    /** A path counts also across nodes, because it may be on a network file system. */
    public static boolean isWrittenByBoth(ClusterState state, Task first, Task second) {
        List<DataClaim> reachable = new ArrayList<>(writtenBy(state, first));
        if (!first.getNodeId().equals(second.getNodeId())) {
            reachable.removeAll(LocalVolumes.of(state, first).stream().map(DataClaim.Volume::new).toList());
        }
        return writtenBy(state, second).stream().anyMatch(claim -> reachable.stream().anyMatch(claim::overlaps));
    }

    private static List<DataClaim> writtenBy(ClusterState state, Task task) {
        Service service = state.service(task.getServiceId()).orElseGet(Service::getDefaultInstance);
        PathCopies copies = PathCopies.of(state, service);
        return RunData.claims(state, task,
                mount -> MountKind.of(mount, path -> copies.kindOn(task.getNodeId(), path)).isWritten());
    }
}
