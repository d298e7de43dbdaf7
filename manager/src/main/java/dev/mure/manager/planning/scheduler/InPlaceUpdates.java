package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.Node;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.Optional;

/**
 * Keeps a replacement from leaving the content of its bind mounts merely because its own slot's old task uses the
 * capacity there. The scheduler leaves such a task pending, and a start-first slot then falls back to stop-first.
 */
public final class InPlaceUpdates {

    /**
     * The cause for which a task is not placed elsewhere.
     *
     * @param stopping true if a task in the way is stopping already, which may free enough capacity
     */
    record Blocker(Node node, String path, boolean stopping) {

        String describe() {
            return node.getName() + " has the data of " + path
                    + (stopping ? ", and an old task is still stopping there" : ", but no capacity for a second task");
        }
    }

    private InPlaceUpdates() {}

    /** Returns the reason if the scheduler has found no node, and will only once the slot is updated stop-first. */
    public static Optional<String> stopFirstReason(Task task) {
        return task.getStatus().getErrorReason().getCode() == ErrorReason.Code.OLD_TASK_USES_CAPACITY
                ? Optional.of(task.getStatus().getError())
                : Optional.empty();
    }

    /** Returns a warning if the start-first rollout that is about to begin will replace a task stop-first. */
    public static Optional<String> predict(ClusterState state, Service service, long nowMillis) {
        UpdateConfig policy = state.rollout(service.getId())
                .filter(rollout -> rollout.getToRevision() == service.getRevision()).map(Rollout::getPolicy)
                .orElse(service.getUpdate());
        if (policy.getOrder() != UpdateConfig.Order.START_FIRST || service.hasJob()
                || !MountClasses.surelyExclusiveTargets(MountClasses.of(state, service)).isEmpty()
                || BindSources.writable(state.currentRevision(service).orElseThrow().getTask()).isEmpty()) {
            return Optional.empty();
        }
        NodeRanking ranking = new NodeRanking(state, nowMillis);
        CurrentSpec current = new CurrentSpec(state, service);
        for (Task old : state.tasksOfService(service.getId())) {
            if (TaskStates.isLive(old) && !current.isUpToDate(old)) {
                Task next = NewTask.gated(() -> "", new SlotId(service.getId(), old.getSlot()),
                        service.getRevision(), Optional.of(old)).build();
                Optional<Blocker> blocker = ranking.findStartFirstBlocker(next).filter(found -> !found.stopping());
                if (blocker.isPresent()) {
                    return Optional.of(blocker.get().describe() + ": " + service.getName() + '.' + old.getSlot()
                            + " is replaced stop-first in place"
                            + (policy.getSharesCount() > 0 ? ", or waits if a share needs its old task" : ""));
                }
            }
        }
        return Optional.empty();
    }
}
