package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.PathCopy;
import dev.mure.v1.Task;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Completes a survey of paths for the nodes that did not respond, so that a renamed database waits for its directory. */
public final class SilentCopies {

    private SilentCopies() {}

    /** Adds content for each silent node on which a task has had a path exclusively, unless another node has some. */
    public static List<PathCopy> addTo(List<PathCopy> responses, Set<String> paths, ClusterState state) {
        PathCopies reported = new PathCopies(responses);
        Set<PathCopy> copies = new LinkedHashSet<>(responses);
        for (String path : paths) {
            if (!reported.isAnywhere(path, PathCopy.Kind.CONTENT)) {
                MountWriters.mounting(state, path).forEach(service -> state.tasksOfService(service.getId()).stream()
                        .filter(task -> state.node(task.getNodeId()).isPresent()
                                && reported.on(task.getNodeId(), path).isEmpty() && hasWritten(state, task, path))
                        .forEach(task -> copies.add(PathCopy.newBuilder().setPath(path).setNodeId(task.getNodeId())
                                .setKind(PathCopy.Kind.CONTENT)
                                .setShared(PathCopies.of(state, service).isShared(task.getNodeId(), path)).build())));
            }
        }
        return List.copyOf(copies);
    }

    private static boolean hasWritten(ClusterState state, Task task, String path) {
        return TaskStates.hasStarted(task) && MountClasses.exclusive(state, task).stream()
                .anyMatch(mount -> BindSources.normalize(mount.getSource()).equals(path));
    }
}
