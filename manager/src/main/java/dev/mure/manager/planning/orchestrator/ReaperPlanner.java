package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.rollback.ReleaseHistory;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollback.StackHistory;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.stop.VacatedSlots;
import dev.mure.manager.planning.storage.location.VolumeTakeovers;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Cluster;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Stack;
import dev.mure.v1.StackStep;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Prunes terminated tasks with desired state REMOVE, tasks beyond their slot's history limit, and revisions that are no
 * longer needed. A task's age is its position in the log, not a timestamp.
 */
final class ReaperPlanner implements Planner {

    private static final int DEFAULT_HISTORY_LIMIT = 5;
    private static final int RETAINED_REVISIONS = 10;

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Task task : pruneCandidates(state, changed)) {
            if (!TaskStates.isDesired(task) && (isMarkedForRemoval(task) || EffectiveTaskState.isUnassigned(task))) {
                pruneIfGone(state, task, plan);
            }
        }
        for (Slot slot : changed.slotsIn(state)) {
            trimHistory(state, slot, plan);
        }
        for (Service service : trimCandidates(state, changed)) {
            trimRevisions(state, service, plan);
        }
        return plan.build();
    }

    /**
     * Includes the services of changed stacks, because a deployment that leaves the history releases its revisions. The
     * removal of a network may change any service's target of a rollback.
     */
    private static Collection<Service> trimCandidates(ClusterState state, Changes changed) {
        if (changed.objects().stream().anyMatch(id -> state.object(id).isEmpty())) {
            return state.services();
        }
        Map<String, Service> services = new TreeMap<>();
        changed.affectedServicesIn(state).forEach(service -> services.put(service.getId(), service));
        for (String id : changed.objects()) {
            Stack stack = state.object(id).map(NamedObject::getStack).orElse(Stack.getDefaultInstance());
            for (StackStep step : stack.getRollout().getStepsList()) {
                state.serviceByName(step.getServiceName()).ifPresent(service -> services.put(service.getId(), service));
            }
        }
        return services.values();
    }

    /**
     * Includes the tasks of changed jobs, because a lost task is retained only as long as it blocks the next run, and
     * those that may record a drain for a changed global service.
     */
    private static Set<Task> pruneCandidates(ClusterState state, Changes changed) {
        Set<Task> tasks = new LinkedHashSet<>(changed.tasksIn(state));
        changed.services().stream()
                .filter(id -> state.service(id).filter(Service::hasJob).isPresent())
                .forEach(id -> tasks.addAll(state.tasksOfService(id)));
        changed.services().stream().filter(id -> state.service(id).filter(Service::hasGlobal).isPresent())
                .forEach(id -> tasks.addAll(state.tasksOfSlots(id, state.slotIndex(id).unsteady())));
        return tasks;
    }

    /** A task that never had a node never ran, so it leaves no history. */
    private static void pruneIfGone(ClusterState state, Task task, Plan.Builder plan) {
        if (isGone(state, task) && !VacatedSlots.recordsDrain(state, task)) {
            prune(state, task, plan);
        }
    }

    /**
     * True if the task can no longer be running, or can be abandoned. A task with persistent data on a node that is
     * down is retained, because no other task may start on that data before the task has terminated. So is
     * one that blocks a job's next run.
     */
    private static boolean isGone(ClusterState state, Task task) {
        return EffectiveTaskState.isReleased(state, task) && !ScheduledRuns.blocksNextRun(state, task)
                && !(EffectiveTaskState.isLost(state, task) && state.node(task.getNodeId()).isPresent()
                        && PersistentData.isUsedBy(state, task));
    }

    /**
     * Retains the newest tasks up to the limit, live tasks included. The last task of a permanently terminated slot is
     * retained regardless of the limit, because it prevents the slot from being refilled.
     */
    private static void trimHistory(ClusterState state, Slot slot, Plan.Builder plan) {
        int limit = historyLimit(state);
        if (limit < 0) {
            return;
        }
        List<Task> retained = slot.tasks().stream().filter(task -> !isMarkedForRemoval(task)).toList();
        Optional<Task> last = slot.desiredTasks().isEmpty() ? slot.lastDesired() : Optional.empty();
        int surplus = retained.size() - limit;
        // Its container has the volumes that the next task takes over.
        Optional<Task> donor =
                surplus > 0 ? VolumeTakeovers.donorOf(state, slot.id().serviceId(), slot.number()) : Optional.empty();
        for (Task task : retained) {
            if (surplus > 0 && isHistory(state, task) && !last.equals(Optional.of(task))
                    && !donor.equals(Optional.of(task))
                    && !completesCurrentRun(state, task) && !delaysNextSuccessor(state, slot, task)) {
                prune(state, task, plan);
                surplus--;
            }
        }
    }

    /** Without the last failed attempt to replace a live task, an eviction would retry in a tight loop. */
    private static boolean delaysNextSuccessor(ClusterState state, Slot slot, Task task) {
        return state.task(task.getPredecessorId()).filter(TaskStates::isDesired).flatMap(slot::lastFailedSuccessor)
                .filter(task::equals).isPresent();
    }

    /** A stack's rollback may return a job to an earlier run, which would be repeated without its completed task. */
    private static boolean completesCurrentRun(ClusterState state, Task task) {
        return EffectiveTaskState.hasSucceeded(state, task) && state.service(task.getServiceId())
                .filter(job -> job.hasJob() && new CurrentSpec(state, job).isInCurrentRun(task)).isPresent();
    }

    private static boolean isHistory(ClusterState state, Task task) {
        return !TaskStates.isDesired(task) && !EffectiveTaskState.isUnassigned(task) && isGone(state, task);
    }

    /** Orphans a lost task first, so that its agent is instructed to clean it up when the node returns. */
    private static void prune(ClusterState state, Task task, Plan.Builder plan) {
        if (EffectiveTaskState.isLost(state, task)) {
            plan.orphan(task, "the task's node is down");
        }
        plan.remove(task);
    }

    private static void trimRevisions(ClusterState state, Service service, Plan.Builder plan) {
        if (service.getRemoved() || state.revisionsOf(service.getId()).size() <= RETAINED_REVISIONS) {
            return;
        }
        List<Revision> revisions = List.copyOf(state.revisionsOf(service.getId()));
        Set<Long> needed = new HashSet<>();
        needed.add(service.getRevision());
        needed.add(service.getPrevious().getRevision());
        state.revisionsOf(service.getId())
                .stream()
                .filter(Revision::getStable)
                .reduce((older, newer) -> newer)
                .ifPresent(stable -> needed.add(stable.getNumber()));
        RollbackTargets targets = new RollbackTargets(state, service);
        Stream.of(targets.target(), targets.lastGoodRelease(), targets.provenTarget()).flatMap(Optional::stream)
                .forEach(target -> needed.add(target.getNumber()));
        ReleaseHistory releases = new ReleaseHistory(state, service);
        // Without it, the current release would seem never to have served well.
        state.currentRevision(service).stream().flatMap(current -> releases.revisionsOf(current).reversed().stream())
                .filter(Revision::getServedWell).findFirst().ifPresent(proven -> needed.add(proven.getNumber()));
        state.rollout(service.getId()).ifPresent(rollout -> {
            needed.add(rollout.getFromRevision());
            needed.add(rollout.getToRevision());
        });
        needed.addAll(StackHistory.revisionsOf(state, service));
        state.tasksOfService(service.getId()).forEach(task -> needed.add(task.getRevision()));
        revisions.subList(0, revisions.size() - RETAINED_REVISIONS)
                .stream()
                .filter(revision -> !needed.contains(revision.getNumber()))
                .forEach(revision -> plan.removeRevision(service.getId(), revision.getNumber()));
    }

    private static boolean isMarkedForRemoval(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_REMOVE;
    }

    static int historyLimit(ClusterState state) {
        return state.cluster().map(Cluster::getTaskHistoryLimit).orElse(DEFAULT_HISTORY_LIMIT);
    }
}
