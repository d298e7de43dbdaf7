package dev.mure.manager.api.dispatcher;

import dev.mure.manager.planning.rollout.PullAhead;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ImagePull;
import dev.mure.v1.ImagePulls;
import dev.mure.v1.Task;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Tracks the images that one session has told its agent to {@linkplain PullAhead pull ahead}. Not thread-safe. */
final class NodePulls {

    private final Map<String, ImagePull> byOldTask = new HashMap<>();
    private Set<ImagePull> sent = Set.of();

    /**
     * Returns all of the node's pulls if they have changed.
     *
     * @param tasks the node's tasks whose pulls may have changed
     * @param goneTaskIds the tasks that the node no longer has
     */
    Optional<ImagePulls> changes(ClusterState state, List<Task> tasks, Set<String> goneTaskIds) {
        goneTaskIds.forEach(byOldTask::remove);
        Map<String, Map<String, ImagePull>> byService = new HashMap<>();
        for (Task task : tasks) {
            byOldTask.remove(task.getId());
            if (PullAhead.maySelect(state, task)) {
                ImagePull pull = byService.computeIfAbsent(task.getServiceId(), id -> PullAhead.byOldTask(state, id))
                        .get(task.getId());
                if (pull != null) {
                    byOldTask.put(task.getId(), pull);
                }
            }
        }
        Set<ImagePull> pulls = Set.copyOf(byOldTask.values());
        if (pulls.equals(sent)) {
            return Optional.empty();
        }
        sent = pulls;
        return Optional.of(ImagePulls.newBuilder().addAllImages(pulls).build());
    }
}
