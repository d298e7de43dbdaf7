package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeHolder;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Replaces a prepared task whose slot turns out to have its data on another node, so that it is scheduled again.
 *
 * <p>A task may be placed anywhere while its slot has no known data, for example because the slot's first task was lost
 * with its node before it was observed starting. That node may then report that the task did start.
 */
public final class MisplacedTaskPlanner implements Planner {

    private final IdSource ids;

    public MisplacedTaskPlanner(IdSource ids) {
        this.ids = ids;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        DataLocator dataLocator = new DataLocator(state);
        for (Slot slot : changed.plus(preparedOnHolders(state, changed)).slotsIn(state)) {
            for (Task task : slot.tasks()) {
                if (isPrepared(state, task) && dataLocator.isAwayFromItsData(task)) {
                    plan.create(NewTask.replacing(ids, task, task.getRevision()).build());
                    plan.cancel(task);
                }
            }
        }
        return plan.build();
    }

    /** A release changes where a slot's data is, without changing any task. */
    private static Changes preparedOnHolders(ClusterState state, Changes changed) {
        SortedSet<String> tasks = new TreeSet<>();
        changed.objects().stream().flatMap(id -> state.object(id).stream())
                .flatMap(object -> object.getVolume().getHoldersList().stream()).map(VolumeHolder::getNodeId).distinct()
                .flatMap(node -> state.tasksOnNode(node).stream()).filter(task -> isPrepared(state, task))
                .forEach(task -> tasks.add(task.getId()));
        return new Changes(Collections.emptySortedSet(), Collections.emptySortedSet(), tasks);
    }

    private static boolean isPrepared(ClusterState state, Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_READY && !EffectiveTaskState.isUnassigned(task)
                && EffectiveTaskState.fillsSlot(state, task);
    }
}
