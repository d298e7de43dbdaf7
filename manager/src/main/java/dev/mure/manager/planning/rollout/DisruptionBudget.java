package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.QuietSlots;
import dev.mure.manager.planning.task.RestartDelay;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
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

/**
 * Computes how many more running slots of a service may be disrupted. Updates, rollbacks and evictions share one
 * budget. It is derived from the state: a slot is unavailable, for whatever reason, while none of its tasks is both
 * {@linkplain TaskStates#isAvailable available} and meant to keep running. A node failure therefore slows down everything else that would stop
 * tasks. So do {@link Members} that are leaving.
 *
 * <p>If the service sets no limit of its own, the parallelism is the limit, and slots that waiting would not bring back
 * are not counted: slots that the rollout has marked as failed, slots in a crash loop, slots that have not started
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
    private final List<Slot> slots;
    private final StopWaits stopWaits;
    private final int total;
    private final long nowMillis;

    /**
     * Creates the budget of a service at the given state time.
     *
     * @param slots the slots to count
     */
    public DisruptionBudget(ClusterState state, Service service, List<Slot> slots, long nowMillis) {
        this(state, service, slots, 0, nowMillis);
    }

    /**
     * Creates the budget from a part of the slots.
     *
     * @param quietSlots the number of further slots, which are all {@linkplain QuietSlots quiet}
     */
    public DisruptionBudget(ClusterState state, Service service, List<Slot> slots, int quietSlots, long nowMillis) {
        this.state = state;
        this.service = service;
        this.rollout = state.rollout(service.getId());
        this.policy = rollout.filter(RolloutStates::isInProgress).map(Rollout::getPolicy).orElse(service.getUpdate());
        this.slots = slots;
        this.stopWaits = new StopWaits(state);
        this.total = slots.size() + quietSlots;
        this.nowMillis = nowMillis;
    }

    /** Returns how many running slots may be stopped now; negative if more than allowed are already unavailable. */
    public int remaining() {
        return allowed() - (int) slots.stream().filter(this::countsAsUnavailable).count()
                - new Members(state, service).leaving().size();
    }

    /** Returns the first slot that uses the budget; empty if only members that are leaving do. */
    public Optional<Slot> firstUnavailable() {
        return slots.stream().filter(this::countsAsUnavailable).findFirst();
    }

    /**
     * Returns the state time at which the budget may grow because a slot is no longer waited for; empty if there is no
     * such time.
     */
    public OptionalLong growsAtMillis() {
        return service.hasMaxUnavailable()
                ? OptionalLong.empty()
                : slots.stream().filter(slot -> countsAsUnavailable(slot) && !isKeptUnhealthy(slot))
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
        return !running && !slot.desiredTasks().isEmpty()
                && (service.hasMaxUnavailable() || (isKeptUnhealthy(slot) ? !isTolerated(slot) : mayRecover(slot)));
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
