package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.scheduler.InPlaceUpdates;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.stop.VictimRank;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgressOrBuilder;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A slot's progress toward the current revision. The values are computed once, because many rules of a step need
 * them.
 */
final class SlotTransition {

    private final ClusterState state;
    private final Slot slot;
    private final List<Task> newTasks = new ArrayList<>(1);
    private final List<Task> oldTasks = new ArrayList<>(1);
    private final List<Task> superfluous;
    private final Optional<Task> successor;
    private final List<Task> serving;
    private final boolean excluded;
    private final boolean dirty;
    private final boolean running;
    private final Optional<Task> oldPrimary;
    private @Nullable VictimRank victimRank;

    private SlotTransition(ClusterState state, CurrentSpec target, Slot slot, boolean excluded,
            boolean rolloutInProgress) {
        this.state = state;
        this.excluded = excluded;
        this.slot = slot;
        List<Task> desired = slot.desiredTasks();
        superfluous = desired.size() < 2 ? List.of() : superfluous(state, target, desired, rolloutInProgress);
        for (Task task : desired) {
            if (!superfluous.contains(task)) {
                (target.isUpToDate(task) && (rolloutInProgress || !isEvictionSuccessor(target, desired, task))
                        ? newTasks
                        : oldTasks).add(task);
            }
        }
        successor = newTasks.stream().filter(task -> EffectiveTaskState.fillsSlot(state, task)).findFirst();
        serving = oldTasks.isEmpty()
                ? List.of()
                : oldTasks.stream().filter(task -> EffectiveTaskState.mayBeRunning(state, task)
                        && !EffectiveTaskState.startsAfterStop(state, task)).toList();
        dirty = (newTasks.isEmpty() && oldTasks.isEmpty())
                ? slot.lastDesired().filter(last -> !target.isUpToDate(last)).isPresent()
                : !oldTasks.isEmpty();
        running = desired.stream()
                .anyMatch(task -> TaskStates.isAvailable(task) && EffectiveTaskState.fillsSlot(state, task));
        oldPrimary = serving.stream().filter(this::leads).findFirst();
    }

    /** A slot that rolls back to a task that still runs is in the middle of its swap, and finishes it. */
    private boolean leads(Task old) {
        return TaskStates.isPrimary(old) && TaskStates.isAvailable(old)
                && state.service(old.getServiceId())
                        .filter(service -> TaskPolicies.hasPrimaryCommand(state, service)).isPresent()
                && successor.filter(task -> TaskStates.isPrimary(task)
                        || task.getMeta().getCreatedVersion() < old.getMeta().getCreatedVersion()).isEmpty();
    }

    /** Returns the service's slots that can be updated, sorted by number. */
    static List<SlotTransition> allOf(ClusterState state, Service service) {
        return allOf(state, service, Slot.existingOf(state, service.getId()));
    }

    /** Returns those of the given slots that can be updated. */
    static List<SlotTransition> allOf(ClusterState state, Service service, List<Slot> slots) {
        return select(state, service, slots, true);
    }

    /** Returns the slots that cannot be updated because they must wait for their node, or have to leave it. */
    static List<SlotTransition> waitingForNode(ClusterState state, Service service, List<Slot> slots) {
        return service.hasGlobal() ? select(state, service, slots, false) : List.of();
    }

    private static List<SlotTransition> select(ClusterState state, Service service, List<Slot> slots,
            boolean updatable) {
        CurrentSpec target = new CurrentSpec(state, service);
        boolean rolloutInProgress = state.rollout(service.getId()).filter(RolloutStates::isInProgress).isPresent();
        Optional<GlobalPlacement> placement = service.hasGlobal() && !slots.isEmpty()
                ? Optional.of(new GlobalPlacement(state, service))
                : Optional.empty();
        List<SlotTransition> selected = new ArrayList<>();
        for (Slot slot : slots) {
            boolean excluded = placement.filter(global -> global.excludes(slot)).isPresent();
            if (updatable == (excluded ? placement.get().isLeftToRollout(slot) : isUpdatable(state, target, slot))) {
                selected.add(new SlotTransition(state, target, slot, excluded, rolloutInProgress));
            }
        }
        return selected;
    }

    /**
     * True if the slot can be updated. A slot that is pinned to a node must wait until that node accepts tasks again,
     * and does not block the rollout meanwhile. If the new task already has desired state RUNNING, the node only needs
     * to be ready.
     */
    private static boolean isUpdatable(ClusterState state, CurrentSpec target, Slot slot) {
        String pinnedNodeId = slot.tasks().getLast().getOnlyNodeId();
        return pinnedNodeId.isEmpty() || state.node(pinnedNodeId)
                .filter(HeldNodes::isReadyAndNotHeld)
                .filter(node -> NodeConditions.isActive(node)
                        || slot.desiredTasks()
                                .stream()
                                .anyMatch(task -> target.isUpToDate(task)
                                        && EffectiveTaskState.mayBeRunning(state, task)))
                .isPresent();
    }

    /**
     * True if the task replaces an evicted task of the same revision. The new node may happen to satisfy the current
     * spec, but while no rollout is in progress the eviction must not count as an update.
     */
    private boolean isEvictionSuccessor(CurrentSpec target, List<Task> desired, Task task) {
        return desired.stream()
                .anyMatch(other -> other.getRevision() == task.getRevision() && !target.isUpToDate(other)
                        && EffectiveTaskState.mayBeRunning(state, other) && mustLeave(state, other));
    }

    /** True if an eviction or the move of a volume replaces the task with one of the same spec. */
    private static boolean mustLeave(ClusterState state, Task task) {
        return Eviction.isDue(state, task) || new MoveFence(state).blocks(task);
    }

    private static List<Task> superfluous(ClusterState state, CurrentSpec target, List<Task> desired,
            boolean rolloutInProgress) {
        Optional<Task> main = desired.stream()
                .filter(task -> EffectiveTaskState.fillsSlot(state, task))
                .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .min(Comparator.comparing((Task task) -> !TaskStates.isRunning(task))
                        .thenComparing(task -> isOutdatedAndUnhealthy(target, task)));
        return main.isEmpty()
                ? List.of()
                : desired.stream().filter(task -> superfluous(state, target, main.get(), task, rolloutInProgress))
                        .toList();
    }

    /**
     * True if the other task is not needed next to the main task, which is the one with desired state RUNNING (of
     * two, the one observed running, and then the healthy one). Only a new task that will replace the main task is needed, so tasks of an outdated
     * revision are superfluous, and so is every other task if the main task is clean. The exception is a successor with
     * the same spec for an eviction; if a rollout replaces the slot anyway, that successor is kept only if it is
     * already running.
     */
    private static boolean superfluous(ClusterState state, CurrentSpec target, Task main, Task other,
            boolean rolloutInProgress) {
        if (other.getId().equals(main.getId())) {
            return false;
        }
        boolean gated = other.getDesired().getState() == TaskState.TASK_STATE_READY;
        boolean isNewer = other.getMeta().getCreatedVersion() > main.getMeta().getCreatedVersion()
                || (TaskStates.isRunning(main) && !target.isUpToDate(main)
                        && (!TaskStates.isRunning(other) || isOutdatedAndUnhealthy(target, other)));
        boolean sameSpec = other.getRevision() == main.getRevision()
                || (target.isUpToDate(main) && target.isUpToDate(other));
        boolean forEviction = sameSpec && mustLeave(state, main)
                && (!rolloutInProgress || target.isUpToDate(main) || TaskStates.isRunning(other));
        if (!(gated || isNewer) || forEviction) {
            return false;
        }
        return target.isUpToDate(main) || !target.isUpToDate(other);
    }

    private static boolean isOutdatedAndUnhealthy(CurrentSpec target, Task task) {
        return TaskStates.isKeptUnhealthy(task) && !target.isUpToDate(task);
    }

    int number() {
        return slot.number();
    }

    Slot slot() {
        return slot;
    }

    /** Returns the desired tasks of other revisions. */
    List<Task> oldTasks() {
        return oldTasks;
    }

    /**
     * Returns the tasks that were prepared needlessly: another task runs in the slot, and they are not its intended
     * replacement.
     */
    List<Task> superfluous() {
        return superfluous;
    }

    /**
     * True if the slot is not on the current revision yet. A permanently terminated slot is judged by its last task.
     */
    boolean isDirty() {
        return dirty;
    }

    /** True if the rollout gives up the node of this global slot, which then gets no new task. */
    boolean isExcluded() {
        return excluded;
    }

    /** Returns the new task, if one is starting or running. */
    Optional<Task> successor() {
        return successor;
    }

    /**
     * Returns the new tasks that terminated while still desired. Each is returned in one round only, because the
     * restart planner then shuts it down.
     */
    List<Task> terminatedSuccessors() {
        return newTasks.isEmpty() ? List.of() : newTasks.stream().filter(TaskStates::isTerminal).toList();
    }

    /** Returns the old tasks that may be serving. One that still waits for its predecessor does not. */
    List<Task> serving() {
        return serving;
    }

    /** True if the slot would start an outdated task of this revision once its stopping task has terminated. */
    boolean isAboutToStart(long revision) {
        return serving.isEmpty() && !slot.hasNoStoppingTasks(state)
                && oldTasks.stream().anyMatch(task -> task.getRevision() == revision);
    }

    /** Returns the old task that waits to start in a slot in which none serves. A restart after a failure does not count. */
    Optional<Task> waitingOldTask() {
        return oldTasks.stream()
                .filter(task -> serving.isEmpty() && !task.hasRestart() && EffectiveTaskState.waitsToStart(state, task))
                .findFirst();
    }

    /** True if a new task has got past its preparation, even if it has terminated since. */
    boolean hasPreparedNewTask() {
        return newTasks.stream().map(task -> task.getStatus().getState())
                .anyMatch(observed -> !TaskStates.isBefore(observed, TaskState.TASK_STATE_READY)
                        && observed != TaskState.TASK_STATE_REJECTED);
    }

    /** True if all old tasks are lost, so it is unknown whether any of them still runs. */
    boolean isLost() {
        return oldTasks.stream().allMatch(task -> EffectiveTaskState.isLost(state, task));
    }

    VictimRank victimRank() {
        if (victimRank == null) {
            victimRank = VictimRank.of(state, slot);
        }
        return victimRank;
    }

    /** True if a task of the slot is observed running. One that is kept although it is unhealthy does not count. */
    boolean isRunning() {
        return running;
    }

    /** True if the slot is out of service, and stays so until its old task recovers or is replaced. */
    boolean isKeptUnhealthy() {
        return !running && serving.stream().anyMatch(TaskStates::isKeptUnhealthy);
    }

    /** True if replacing the old task would take a healthy primary away. */
    boolean hasOldPrimary() {
        return oldPrimary.isPresent();
    }

    /** Returns the state time since which the old task is such a primary; 0 if it is none. */
    long primarySinceMillis() {
        return oldPrimary.map(task -> task.getStatus().getPrimaryClockMillis()).orElse(0L);
    }

    /** Returns the new task if it is only prepared while an old task serves. */
    Optional<Task> preparedAhead() {
        return serving.isEmpty()
                ? Optional.empty()
                : successor.filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY);
    }

    /** True if the new task has desired state RUNNING while an old task serves. */
    boolean runsAlongside() {
        return !serving.isEmpty() && successor
                .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .isPresent();
    }

    /** True if the slot is on the current revision and its task is waiting for a restart delay. */
    boolean waitsForRestart() {
        return oldTasks.isEmpty() && successor.filter(
                task -> task.hasRestart() && task.getDesired().getState() == TaskState.TASK_STATE_READY).isPresent();
    }

    /** True if the new task waits for its image's registry while the old task serves, which causes no disruption. */
    boolean waitsForRegistry() {
        return !serving.isEmpty() && successor.filter(EffectiveTaskState::isWaitingForRegistry).isPresent();
    }

    /** True if the old tasks are gone, and the new one waits for its image's registry or has given up on it. */
    boolean isEmptyForRegistry() {
        return oldTasks.isEmpty() && newTasks.stream().anyMatch(task -> task.getStatus().getRegistryTrouble())
                && slot.tasks().stream().allMatch(task -> TaskStates.isDesired(task)
                        || TaskStop.of(state, task).isEmpty());
    }

    /** Returns the error of the slot's last attempt, if its node refused the task and no later task runs. */
    Optional<String> nodeRefusal() {
        return slot.tasks().stream().filter(task -> TaskStates.isTerminal(task) || TaskStates.isRunning(task))
                .reduce((older, newer) -> newer).filter(EffectiveTaskState::wasRefusedByNode)
                .map(task -> task.getStatus().getError());
    }

    /** Returns the maximum time until the old tasks get their stop signal. */
    long stopDelayMillis() {
        boolean stops =
                !serving.isEmpty() || slot.tasks().stream().anyMatch(task -> DeferredStops.isDeferred(state, task));
        return stops ? state.service(slot.id().serviceId()).map(DeferredStops::maxStopDelayMillis).orElse(0L) : 0;
    }

    /** Returns the time for the hooks and the grace period of the serving tasks; 0 if there are none. */
    long graceMillis() {
        return serving.stream().mapToLong(task -> TaskStop.hooksAndGraceMillis(state, task)).max().orElse(0);
    }

    /** True if the slot has no desired task and will not be restarted, so there is nothing to wait for. */
    boolean isPermanentlyTerminated() {
        return slot.desiredTasks().isEmpty();
    }

    /** True if the slot is on the current revision, and its task has exited as its restart policy expects. */
    boolean hasSucceeded() {
        return !dirty && isPermanentlyTerminated()
                && slot.lastDesired().filter(task -> EffectiveTaskState.hasSucceeded(state, task)).isPresent();
    }

    /**
     * True if the old task can be asked to stop: the new task is prepared and no other task of the slot is still
     * stopping, so the new task can start as soon as the old one has terminated.
     */
    boolean isReadyToSwap() {
        return excluded || (isPrepared() && hasNoLeftoverTasks());
    }

    private boolean isPrepared() {
        return successor.filter(task -> !TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY))
                .isPresent();
    }

    /** True if the new task can be started alongside the old one without more than these two tasks being active. */
    boolean canStartAlongside() {
        return serving.size() < 2 && hasNoLeftoverTasks();
    }

    /** True if no task of the slot is stopping or about to be stopped. */
    boolean hasNoLeftoverTasks() {
        return superfluous.isEmpty() && slot.hasNoStoppingTasks(state);
    }

    /**
     * True if the slot is updated start-first. An old task that is not running does not justify an extra task, and is
     * stopped as soon as the new one is prepared, which may first need the fallback to stop-first.
     */
    boolean isStartFirst(SlotProgressOrBuilder progress) {
        return dirty && progress.getOrder() == UpdateConfig.Order.START_FIRST
                && (running || runsAlongside() || successor.flatMap(InPlaceUpdates::stopFirstReason).isPresent());
    }

    /** True if the slot is updated start-first, and its new task has yet to take over. */
    boolean awaitsSurge(SlotProgressOrBuilder progress) {
        return isStartFirst(progress) && !progress.getGood();
    }
}
