package dev.mure.manager.planning.forecast;

import dev.mure.manager.planning.explain.model.PassedSlotText;
import dev.mure.manager.planning.forecast.Forecast.Move;
import dev.mure.manager.planning.forecast.Forecast.Pause;
import dev.mure.manager.planning.forecast.Forecast.Wave;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Records, from each successive state, which slots a rollout starts, which of them are in progress together, and which
 * tasks are unschedulable.
 */
final class MoveLog {

    /**
     * A wave that is still being recorded. A slot joins the wave if it starts before any of the wave's slots has
     * settled.
     */
    private static final class OpenWave {
        private final Map<Integer, UpdateConfig.Order> orders = new LinkedHashMap<>();
        private final Set<Integer> shares = new TreeSet<>();
        private Pause pause = Pause.NONE;
    }

    private final Service desired;
    private final String serviceId;
    private final Map<Integer, Task> oldTasks = new HashMap<>();
    private final List<OpenWave> waves = new ArrayList<>();
    private final TreeSet<Integer> started = new TreeSet<>();
    private final TreeMap<Integer, String> unschedulable = new TreeMap<>();
    private boolean sawRollout;
    private int notStarted;
    private int peakExtraTasks;

    /**
     * Creates an empty log.
     *
     * @param desired the service with its target revision
     */
    MoveLog(ClusterState before, Service desired) {
        this.desired = desired;
        this.serviceId = desired.getId();
        for (Slot slot : Slot.existingOf(before, serviceId)) {
            slot.desiredTasks().stream().findFirst().or(slot::lastDesired)
                    .ifPresent(task -> oldTasks.put(slot.number(), task));
        }
    }

    void record(ClusterState state) {
        List<Slot> slots = Slot.existingOf(state, serviceId);
        recordMoves(state, new CurrentSpec(state, desired), slots);
        recordUnschedulable(state);
        // Ignore tasks last seen running on a node that is down, and slots that are pinned to such a node.
        // The tasks of removed slots are no extra tasks while they stop.
        long running = slots.stream().flatMap(slot -> slot.tasks().stream())
                .filter(task -> EffectiveTaskState.isRunning(state, task)).count();
        long availableSlots = slots.stream()
                .filter(slot -> slot.representative().filter(task -> EffectiveTaskState.isLost(state, task)).isEmpty())
                .count();
        peakExtraTasks = Math.max(peakExtraTasks, (int) (running - availableSlots));
    }

    private void recordMoves(ClusterState state, CurrentSpec target, List<Slot> slots) {
        Optional<Rollout> rollout = state.rollout(serviceId)
                .filter(current -> current.getToRevision() == desired.getRevision())
                .filter(RolloutStates::isUnfinished);
        sawRollout |= rollout.isPresent();
        Map<Integer, SlotProgress> progress = new HashMap<>();
        rollout.ifPresent(current -> current.getSlotsList().forEach(slot -> progress.put(slot.getSlot(), slot)));
        List<SlotProgress> newlyStarted = progress.values().stream()
                .filter(slot -> slot.getStartedClockMillis() > 0
                        && (needsReplacement(target, slot.getSlot()) || isAdded(slot.getSlot())))
                .filter(slot -> !started.contains(slot.getSlot()))
                .sorted(Comparator.comparingLong(SlotProgress::getStartedClockMillis)
                        .thenComparingInt(SlotProgress::getSlot))
                .toList();
        for (SlotProgress slot : newlyStarted) {
            started.add(slot.getSlot());
            add(slot, progress);
        }
        rollout.map(Forecast::pauseOf).filter(pause -> pause != Pause.NONE && !waves.isEmpty()).ifPresent(
                pause -> waves.getLast().pause = pause);
        rollout.filter(current -> current.getShareSinceClockMillis() > 0 && !waves.isEmpty())
                .flatMap(current -> RolloutStates.remainingShares(current).stream().findFirst())
                .ifPresent(percent -> waves.getLast().shares.add(percent));
        notStarted = (int) slots.stream()
                .filter(slot -> !started.contains(slot.number()) && needsReplacement(target, slot.number()))
                .count();
    }

    /**
     * True if the slot's old task is outdated. A rollout also tracks up-to-date slots that it took over from an earlier
     * rollout.
     */
    private boolean needsReplacement(CurrentSpec target, int slot) {
        return oldTask(slot).filter(task -> !target.isUpToDate(task)).isPresent();
    }

    private boolean isAdded(int slot) {
        return desired.hasGlobal() && oldTask(slot).isEmpty();
    }

    private Optional<Task> oldTask(int slot) {
        return Optional.ofNullable(oldTasks.get(slot));
    }

    private void add(SlotProgress slot, Map<Integer, SlotProgress> progress) {
        boolean joinsLastWave = !waves.isEmpty() && waves.getLast().pause == Pause.NONE
                && waves.getLast().orders.keySet().stream().noneMatch(other -> isSettled(progress.get(other)));
        if (!joinsLastWave) {
            waves.add(new OpenWave());
        }
        waves.getLast().orders.put(slot.getSlot(), slot.getOrder() == UpdateConfig.Order.START_FIRST
                ? UpdateConfig.Order.START_FIRST
                : UpdateConfig.Order.STOP_FIRST);
    }

    private static boolean isSettled(@Nullable SlotProgress slot) {
        return slot == null || slot.getSettledClockMillis() > 0;
    }

    private void recordUnschedulable(ClusterState state) {
        for (Task task : state.unassignedTasks()) {
            if (task.getServiceId().equals(serviceId) && !task.getStatus().getError().isEmpty()) {
                unschedulable.put(task.getSlot(), task.getStatus().getError());
            }
        }
    }

    boolean hasWaves() {
        return !waves.isEmpty();
    }

    /** Names the slots that the rollout passes; empty if there are none. */
    String passedSlots(ClusterState finalState) {
        return finalState.rollout(serviceId).filter(_ -> sawRollout)
                .map(rollout -> PassedSlotText.of(finalState, rollout)).orElse("");
    }

    int peakExtraTasks() {
        return peakExtraTasks;
    }

    /** Returns the number of slots that must be replaced and have not been started. */
    int notStarted() {
        return notStarted;
    }

    List<Wave> waves(ClusterState finalState) {
        return waves.stream()
                .map(wave -> new Wave(wave.orders.entrySet()
                        .stream()
                        .filter(slot -> !isHeldByPause(finalState, slot.getKey()))
                        .map(slot -> new Move(slot.getKey(), oldTask(slot.getKey()).map(Task::getNodeId).orElse(""),
                                newNodeId(finalState, slot.getKey()), slot.getValue(),
                                oldTask(slot.getKey()).filter(task -> EffectiveTaskState.isPrimary(finalState, task))
                                        .isPresent()))
                        .toList(), wave.pause, List.copyOf(wave.shares)))
                .filter(wave -> !wave.moves().isEmpty())
                .toList();
    }

    /** True if the slot was started, but a user's pause keeps its old task. */
    private boolean isHeldByPause(ClusterState finalState, int slot) {
        return finalState.rollout(serviceId).map(Rollout::getPauseCause)
                .filter(cause -> cause == PauseCause.PAUSE_CAUSE_REQUEST).isPresent()
                && oldTask(slot).flatMap(task -> finalState.task(task.getId())).filter(TaskStates::isDesired)
                        .isPresent();
    }

    private String newNodeId(ClusterState finalState, int slot) {
        return newTask(finalState, slot).map(Task::getNodeId).orElse("");
    }

    private Optional<Task> newTask(ClusterState finalState, int slot) {
        CurrentSpec target = new CurrentSpec(finalState, desired);
        return finalState.tasksOfSlot(serviceId, slot)
                .stream()
                .filter(task -> target.isUpToDate(task) && EffectiveTaskState.fillsSlot(finalState, task))
                .reduce((older, newer) -> newer);
    }

    /** Lists the slots that were unschedulable and are not running in the final state, each with its reason. A passed slot blocks nothing. */
    List<String> blockers(ClusterState finalState) {
        Set<Integer> passed = Set.copyOf(finalState.rollout(serviceId).filter(_ -> sawRollout)
                .map(Rollout::getPassedSlotsList).orElse(List.of()));
        return unschedulable.entrySet()
                .stream()
                .filter(slot -> !passed.contains(slot.getKey()))
                .filter(slot -> newTask(finalState, slot.getKey()).filter(TaskStates::isRunning).isEmpty())
                .map(slot -> desired.getName() + "." + slot.getKey() + ": " + slot.getValue())
                .toList();
    }
}
