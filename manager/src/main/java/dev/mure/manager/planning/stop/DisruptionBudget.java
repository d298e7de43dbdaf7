package dev.mure.manager.planning.stop;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.Shares;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.QuietSlots;
import dev.mure.manager.planning.task.RestartDelay;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Computes how many more running slots of a service may be disrupted. Updates, rollbacks and evictions share one
 * budget. It is derived from the state: a slot is unavailable, for whatever reason, while none of its tasks is both
 * {@linkplain TaskStates#isAvailable available} and meant to keep running. A node failure therefore slows down everything else that would stop
 * tasks. So do {@link Members} that are leaving, and {@link VacatedSlots}.
 *
 * <p>If the service sets no limit of its own, the parallelism is the limit, and slots that waiting would not bring back
 * are not counted: slots that are not restarted, slots that the rollout has marked as failed, slots in a crash loop, slots that have not started
 * running within the start deadline, and slots that are unschedulable although they were not disrupted. A kept
 * task is expected to recover, however long that takes.
 */
public final class DisruptionBudget {

    /** The number of consecutive restarts that counts as a crash loop. */
    private static final int CRASH_LOOP_RESTARTS = 3;

    private final ClusterState state;
    private final Service service;
    private final Optional<Rollout> rollout;
    private final UpdateConfig policy;
    private final List<Slot> unavailable;
    private final StopWaits stopWaits;
    private final int total;
    private final long nowMillis;

    /**
     * Creates the budget of a service at the given state time, from a part of its slots.
     *
     * @param quietSlots the number of further slots, which are all {@linkplain QuietSlots quiet}
     * @param countsAbsentNodes false to leave out the slots that are pinned to a node that takes no tasks
     */
    DisruptionBudget(ClusterState state, Service service, List<Slot> slots, int quietSlots, boolean countsAbsentNodes,
            long nowMillis) {
        this.state = state;
        this.service = service;
        this.rollout = state.rollout(service.getId());
        this.policy = rollout.filter(RolloutStates::isInProgress).map(Rollout::getPolicy).orElse(service.getUpdate());
        this.stopWaits = new StopWaits(state);
        this.nowMillis = nowMillis;
        List<Slot> counted = Stream.concat(slots.stream(), VacatedSlots.of(state, service).stream())
                .filter(slot -> (countsAbsentNodes || !isOnAbsentNode(slot)) && !hasNeverHadItsTask(slot)).toList();
        this.total = counted.size() + quietSlots;
        this.unavailable = Stream.concat(counted.stream().filter(this::countsAsUnavailable),
                new Members(state, service).leaving().stream()).toList();
    }

    /** Returns how many running slots may be stopped now; negative if more than allowed are already unavailable. */
    public int remaining() {
        return allowed() - unavailable.size();
    }

    /** Returns the slots that use the budget. */
    public List<Slot> unavailable() {
        return unavailable;
    }

    /** Returns the slots without any task on a node, if they alone use up an explicit budget. Waiting will not help. */
    public List<Slot> emptySlotsThatUseItUp() {
        List<Slot> empty = unavailable.stream()
                .filter(slot -> slot.tasks().stream().allMatch(task -> EffectiveTaskState.isReleased(state, task)))
                .toList();
        return service.hasMaxUnavailable() && empty.size() >= allowed() ? empty : List.of();
    }

    /**
     * Returns the state time at which the budget may grow because a slot is no longer waited for; empty if there is no
     * such time.
     */
    public OptionalLong growsAtMillis() {
        return service.hasMaxUnavailable()
                ? OptionalLong.empty()
                : unavailable.stream().filter(slot -> !isKeptUnhealthy(slot))
                        .mapToLong(this::recoveryDeadlineMillis).min();
    }

    /** Returns how many slots a policy lets be updated concurrently: 1 if unset, and all for a count of 0. */
    public static int lanes(Share parallelism, int slots) {
        return switch (parallelism.getKindCase()) {
            case KIND_NOT_SET -> 1;
            case COUNT -> parallelism.getCount() == 0 ? Integer.MAX_VALUE : parallelism.getCount();
            case PERCENT -> Math.max(1, Shares.of(parallelism, slots));
        };
    }

    private int allowed() {
        return service.hasMaxUnavailable()
                ? Math.max(1, Shares.of(service.getMaxUnavailable(), total))
                : lanes(policy.getParallelism(), total);
    }

    private boolean countsAsUnavailable(Slot slot) {
        boolean running = slot.tasks().stream()
                .anyMatch(task -> EffectiveTaskState.fillsSlot(state, task) && TaskStates.isAvailable(task));
        if (running || slot.desiredTasks().isEmpty()) {
            return !running && service.hasMaxUnavailable() && !service.hasJob();
        }
        return service.hasMaxUnavailable() || (isKeptUnhealthy(slot) ? !isTolerated(slot) : mayRecover(slot));
    }

    /** True for a global slot that its node has refused from the start, perhaps for the data of a task that is to stop. */
    private boolean hasNeverHadItsTask(Slot slot) {
        return service.hasGlobal() && slot.tasks().stream()
                .allMatch(task -> EffectiveTaskState.isUnschedulable(task) && !task.hasRestart());
    }

    private boolean isOnAbsentNode(Slot slot) {
        String nodeId = slot.tasks().getLast().getOnlyNodeId();
        return !nodeId.isEmpty() && state.node(nodeId).filter(HeldNodes::isReadyAndNotHeld)
                .filter(node -> NodeConditions.isActive(node)
                        || slot.tasks().stream().anyMatch(task -> EffectiveTaskState.mayBeRunning(state, task)))
                .isEmpty();
    }

    private boolean isKeptUnhealthy(Slot slot) {
        return slot.tasks().stream()
                .anyMatch(task -> TaskStates.isKeptUnhealthy(task) && EffectiveTaskState.fillsSlot(state, task));
    }

    /** True if a rollout continues although the slot has failed. */
    private boolean isTolerated(Slot slot) {
        return rollout.filter(RolloutStates::isInProgress)
                .flatMap(update -> RolloutStates.progressOf(update, slot.number()))
                .filter(DisruptionBudget::hasFailed).isPresent();
    }

    private static boolean hasFailed(SlotProgress progress) {
        return !progress.getFailedTaskId().isEmpty() && progress.getSettledClockMillis() > 0;
    }

    private boolean mayRecover(Slot slot) {
        List<Task> desiredTasks = slot.desiredTasks();
        Optional<SlotProgress> progress = rollout.flatMap(update -> RolloutStates.progressOf(update, slot.number()));
        boolean failed = progress.filter(DisruptionBudget::hasFailed).isPresent();
        boolean crashLooping =
                desiredTasks.stream().anyMatch(task -> task.getRestart().getInARow() >= CRASH_LOOP_RESTARTS);
        boolean stepStarted = progress.filter(entry -> entry.getStartedClockMillis() > 0).isPresent();
        boolean placed = desiredTasks.stream()
                .anyMatch(task -> !isUnschedulable(task) && !EffectiveTaskState.isLost(state, task));
        return !failed && !crashLooping && (stepStarted || placed) && nowMillis < recoveryDeadlineMillis(slot);
    }

    /**
     * True if the scheduler found no node for the task, or its restart delay has not elapsed. A task that was only just
     * created is excluded, because it may be placed at any moment.
     */
    private boolean isUnschedulable(Task task) {
        return EffectiveTaskState.isUnassigned(task) && (!task.getStatus().getError().isEmpty()
                || RestartDelay.endMillis(state, task) > nowMillis);
    }

    /** The deadline counts from the slot's last status update, or from the end of its wait for an old task. */
    private long recoveryDeadlineMillis(Slot slot) {
        return RolloutStates.startDeadlineMillis(policy)
                + slot.tasks().stream().mapToLong(this::lastActiveMillis).max().orElse(0);
    }

    private long lastActiveMillis(Task task) {
        return Math.max(task.getStatus().getClockMillis(), stopWaits.endMillis(task));
    }
}
