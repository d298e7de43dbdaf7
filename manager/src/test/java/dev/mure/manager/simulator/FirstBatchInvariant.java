package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that a release which crashes right away costs one batch at most. Until a new task has been healthy for the
 * monitor time, or for 5 s if that is shorter, an update stops no more old tasks than its parallelism. With start-first
 * it stops none, unless they share data with the new tasks.
 */
final class FirstBatchInvariant {
    private static final long MAX_WAIT_MILLIS = 5_000;

    private static final class Batch {
        final Set<Integer> replacedSlots = new TreeSet<>();
        /** The highest parallelism so far, because lowering it interrupts no slot. */
        int size;
        long protectedUntilMillis = Long.MAX_VALUE;
    }

    private record Update(String serviceId, long revision) {}

    private final Map<Update, Batch> batches = new HashMap<>();

    /** Must precede {@link #onReplaced} for the same transaction. */
    void onApplied(ClusterState state) {
        for (Service service : state.services()) {
            Update update = new Update(service.getId(), service.getRevision());
            Rollout rollout = state.rollout(service.getId()).orElse(Rollout.getDefaultInstance());
            if (rollout.getToRevision() != service.getRevision() || !ObservedRollouts.isUnfinishedUpdate(rollout)) {
                batches.remove(update);
                continue;
            }
            Batch batch = batches.computeIfAbsent(update, _ -> new Batch());
            if (Durations.toMillis(rollout.getPolicy().getMinHealthy()) > 0) {
                batch.protectedUntilMillis = 0; // That setting replaces the wait.
            } else if (state.clockMillis() < batch.protectedUntilMillis) {
                observe(state, service, rollout, batch);
            }
        }
    }

    private static void observe(ClusterState state, Service service, Rollout rollout, Batch batch) {
        ObservedRelease current = new ObservedRelease(state, service);
        long waitMillis = Math.min(MAX_WAIT_MILLIS, ObservedRollouts.monitorMillis(rollout.getPolicy()));
        for (Task task : state.tasksOfService(service.getId())) {
            if (TaskStates.isDesired(task) && current.isUpToDate(task)
                    && (TaskStates.isRunning(task) || ObservedTasks.hasSucceeded(state, task))) {
                batch.protectedUntilMillis =
                        Math.min(batch.protectedUntilMillis, task.getStatus().getRunningClockMillis() + waitMillis);
            }
        }
        List<ObservedSlot> slots = ObservedSlot.existingOf(state, service.getId());
        batch.size = Math.max(batch.size,
                DisruptionBudgetInvariant.lanes(rollout.getPolicy().getParallelism(),
                        ObservedRollouts.size(state, service, rollout)));
        batch.replacedSlots
                .retainAll(slots.stream().filter(slot -> ObservedTasks.hasUsableNode(state, slot.tasks().getLast()))
                        .map(ObservedSlot::number).toList());
        // A slot that has lost its new task and is not restarted can prove nothing, so another takes its place.
        for (ObservedSlot slot : slots) {
            if (slot.desiredTasks().isEmpty()
                    && slot.lastDesired().filter(task -> ObservedTasks.hasSucceeded(state, task)).isEmpty()) {
                batch.replacedSlots.remove(slot.number());
            }
        }
        // After a failure, the failure ratio and action decide whether the update goes on.
        for (SlotProgress slot : rollout.getSlotsList()) {
            if (!slot.getFailedTaskId().isEmpty()) {
                batch.replacedSlots.remove(slot.getSlot());
            }
        }
    }

    /**
     * Checks the stop of a running task for an update.
     *
     * @param startedFirst true if the new task runs already
     */
    void onReplaced(ClusterState state, Task old, boolean startedFirst) {
        Service service = state.service(old.getServiceId()).orElseThrow();
        Batch batch = batches.get(new Update(service.getId(), service.getRevision()));
        if (batch == null || state.clockMillis() >= batch.protectedUntilMillis) {
            return;
        }
        batch.replacedSlots.add(old.getSlot());
        Invariant.FIRST_BATCH.check(batch.replacedSlots.size() <= batch.size,
                "an unproven release replaces a second batch", old, batch.replacedSlots);
        Invariant.FIRST_BATCH.check(
                !startedFirst || SimulatedRemovals.shareData(ObservedTasks.spec(state, old),
                        state.currentRevision(service).orElseThrow().getTask()),
                "an unproven task displaces the old one", old);
    }
}
