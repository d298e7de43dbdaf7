package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds rollouts that enter the in-progress state: a new update, a rollback, or a rollout that resumes after a pause.
 */
final class RolloutStart {

    static final String IN_PROGRESS_MESSAGE = "update in progress";

    private RolloutStart() {}

    /**
     * Builds the rollout of all dirty slots to the service's current revision; empty if there is nothing to do. A slot
     * that the replaced rollout left in the middle of a swap, with no running task, is in progress from the start. It
     * occupies a lane, so that the parallelism limit holds across updates. So is a slot in which a drain or a restart is
     * about to start the abandoned release. {@link PassedSlots} are not.
     */
    static Optional<Rollout> forUpdate(ClusterState state, Service service, List<SlotTransition> transitions,
            Optional<Rollout> replaced, long nowMillis) {
        long abandoned = replaced.filter(RolloutStates::isUnfinishedUpdate).map(Rollout::getToRevision).orElse(0L);
        return forUpdate(state, service, transitions, replaced, abandoned, nowMillis);
    }

    /** @param abandoned the revision that is superseded or rolled back; 0 if there is none */
    private static Optional<Rollout> forUpdate(ClusterState state, Service service, List<SlotTransition> transitions,
            Optional<Rollout> replaced, long abandoned, long nowMillis) {
        Set<Integer> inProgress = replaced.stream()
                .flatMap(rollout -> rollout.getSlotsList().stream())
                .filter(slot -> slot.getStartedClockMillis() > 0 && slot.getSettledClockMillis() == 0)
                .map(SlotProgress::getSlot)
                .collect(Collectors.toSet());
        Optional<GlobalPlacement> placement =
                service.hasGlobal() ? Optional.of(new GlobalPlacement(state, service)) : Optional.empty();
        int nodesToAdd = placement.map(global -> global.nodesToAdd().size()).orElse(0);
        Set<SlotTransition> passed =
                Set.copyOf(PassedSlots.among(state, service, transitions, nodesToAdd > 0, _ -> false, nowMillis));
        List<SlotTransition> remaining = transitions.stream()
                .filter(transition -> inProgress.contains(transition.number()) || transition.isAboutToStart(abandoned))
                .filter(transition -> !transition.isRunning() && !passed.contains(transition)).toList();
        List<SlotTransition> toUpdate = transitions.stream()
                .filter(transition -> transition.isDirty() || remaining.contains(transition)).toList();
        UpdatePolicy policy = UpdatePolicy.of(service, service.getUpdate(), transitions.size());
        if (toUpdate.isEmpty() && nodesToAdd == 0) {
            return Optional.empty();
        }
        Rollout.Builder rollout = initialize(Rollout.newBuilder().setServiceId(service.getId()), policy, nowMillis)
                .setState(RolloutState.ROLLOUT_STATE_UPDATING)
                .setMessage(IN_PROGRESS_MESSAGE)
                .setStartedAt(StateTime.wallTime(state, nowMillis))
                .setFromRevision(
                        toUpdate.isEmpty() ? placement.orElseThrow().baselineRevision() : mostCommonRevision(toUpdate))
                .setToRevision(service.getRevision())
                .setSlotsTotal(Math.max(1,
                        nodesToAdd + (int) toUpdate.stream().filter(slot -> !passed.contains(slot)).count()))
                .setPromoted(policy.config().getSharesCount() > 0 && isProven(state, service, transitions, replaced))
                .addAllSlots(
                        remaining.stream().map(transition -> carryOver(state, transition, replaced, policy, nowMillis))
                                .toList());
        // A node that catches up must not put a revision on trial again that has long been stable.
        if (state.currentRevision(service).filter(Revision::getStable).isEmpty()) {
            TrafficWatches.begin(state, service, rollout);
        } else {
            replaced.ifPresent(completed -> TrafficWatches.carryOver(service, completed, rollout));
        }
        return Optional.of(rollout.build());
    }

    /**
     * True if the current spec has been rolled out before and still runs, as when a node catches up or an update is
     * reverted. Share stages would then send most requests to the outdated tasks.
     */
    private static boolean isProven(ClusterState state, Service service, List<SlotTransition> transitions,
            Optional<Rollout> replaced) {
        return replaced.filter(rollout -> rollout.getToRevision() == service.getRevision()).isPresent()
                || transitions.stream()
                        .flatMap(transition -> transition.successor().filter(TaskStates::isRunning).stream())
                        .flatMap(task -> state.revision(service.getId(), task.getRevision()).stream())
                        .anyMatch(revision -> revision.getStable() && !revision.getRejected());
    }

    /**
     * Builds the rollout back to an older revision.
     *
     * @param rolledBack the service with the target as its current revision
     * @param replaced the rollout that is being rolled back, or that ended earlier
     */
    static Rollout forRollback(ClusterState state, Service service, Service rolledBack, Optional<Rollout> replaced,
            String message, long nowMillis) {
        List<SlotTransition> transitions = SlotTransition.allOf(state, rolledBack);
        UpdatePolicy policy = UpdatePolicy.of(service, service.getRollback(), transitions.size());
        Optional<Rollout> started =
                forUpdate(state, rolledBack.toBuilder().setUpdate(service.getRollback()).build(), transitions,
                        replaced, service.getRevision(), nowMillis);
        Rollout.Builder rollout = started.map(Rollout::toBuilder)
                .orElseGet(() -> initialize(Rollout.newBuilder().setServiceId(service.getId()), policy, nowMillis)
                        .setStartedAt(StateTime.wallTime(state, nowMillis))
                        .setToRevision(rolledBack.getRevision())
                        .setSlotsTotal(1));
        replaced.filter(update -> update.getToRevision() == service.getRevision()).ifPresent(update -> {
            rollout.setWithdrawsTraffic(!RolloutStates.remainingShares(update).isEmpty());
            if (Verdicts.isFailing(update.getVerdict()) && !RolloutStates.isRollback(update)) {
                rollout.setVerdict(update.getVerdict());
            }
        });
        return rollout.setState(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED)
                .setMessage(message)
                .setFromRevision(service.getRevision())
                .clearWatch()
                .build();
    }

    /**
     * Resumes a paused rollout with its counters reset. Earlier failures no longer count, and the failure ratio refers
     * to all slots that can still fail: the remaining slots and the started ones. Failed slots are retried immediately,
     * on {@link Probation}.
     */
    static Rollout resumeAndReset(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        List<SlotTransition> transitions = SlotTransition.allOf(state, service);
        UpdatePolicy policy = UpdatePolicy.of(service, rollout.getPolicy(), transitions.size());
        List<SlotProgress> carried = new ArrayList<>();
        rollout.getSlotsList().stream().filter(
                slot -> slot.getExcluded() && !Slot.of(state, new SlotId(service.getId(), slot.getSlot())).exists())
                .forEach(carried::add);
        int remaining = service.hasGlobal() ? new GlobalPlacement(state, service).nodesToAdd().size() : 0;
        for (SlotTransition transition : transitions) {
            SlotProgress before =
                    RolloutStates.progressOf(rollout, transition.number()).orElse(SlotProgress.getDefaultInstance());
            boolean onProbation = Probation.appliesTo(rollout) && !transition.hasSucceeded()
                    && (before.getOnProbation() || !before.getFailedTaskId().isEmpty());
            boolean started = before.getStartedClockMillis() > 0;
            // The restart policy has given up on such a slot, or an earlier resume has removed its waiting task.
            boolean needsTask = !transition.isDirty() && transition.isPermanentlyTerminated()
                    && (onProbation || (before.getRetryClockMillis() > 0 && before.getSettledClockMillis() == 0));
            if (needsTask || (started && (!transition.isDirty() || transition.successor().isPresent()))) {
                SlotProgress.Builder slot =
                        carryOver(state, transition, Optional.of(rollout), policy, nowMillis).toBuilder();
                if (needsTask) {
                    slot.setRetryClockMillis(Math.max(1, nowMillis));
                }
                carried.add(slot.setOnProbation(onProbation).build());
            } else if (onProbation) {
                carried.add(SlotProgress.newBuilder().setSlot(transition.number()).setOnProbation(true).build());
            } else if (transition.isDirty()) {
                remaining++;
            }
        }
        carried.sort(Comparator.comparingInt(SlotProgress::getSlot));
        return resume(rollout.toBuilder(), policy, nowMillis)
                .setStartedAt(StateTime.wallTime(state, nowMillis))
                .setStartedClockMillis(nowMillis)
                .clearFailure()
                .setSlotsTotal(Math.max(1, carried.size() + remaining))
                .clearSlots()
                .addAllSlots(carried)
                .setWatchUntilClockMillis(nowMillis + policy.finalMonitorMillis())
                .build();
    }

    /** Resumes a paused rollout with all its recorded progress. */
    static Rollout.Builder resume(Rollout.Builder rollout, UpdatePolicy policy, long nowMillis) {
        boolean rollback = RolloutStates.isRollback(rollout.buildPartial());
        return rollout.setProgressDeadlineClockMillis(policy.progressDeadline(nowMillis))
                .setState(rollback
                        ? RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                        : RolloutState.ROLLOUT_STATE_UPDATING)
                .setMessage(rollback ? "rollback in progress" : IN_PROGRESS_MESSAGE)
                .clearCompletedAt()
                .clearPauseCause()
                .clearPausedAt();
    }

    private static SlotProgress carryOver(ClusterState state, SlotTransition transition, Optional<Rollout> from,
            UpdatePolicy policy,
            long nowMillis) {
        boolean settled = !transition.isDirty() && transition.successor().filter(TaskStates::isRunning).isPresent();
        return SlotProgress.newBuilder()
                .setSlot(transition.number())
                .setStartedClockMillis(Math.max(1, nowMillis))
                .setSettledClockMillis(settled ? Math.max(1, nowMillis) : 0)
                .setGood(settled)
                .setWithoutNode(!PassedSlots.hasNode(state, transition.slot()))
                .setFallbackRevision(from.flatMap(rollout -> RolloutStates.progressOf(rollout, transition.number()))
                        .map(SlotProgress::getFallbackRevision).orElse(0L))
                .setDeadlineClockMillis(policy.slotDeadline(transition, nowMillis))
                .setOrder(transition.runsAlongside() ? UpdateConfig.Order.START_FIRST : UpdateConfig.Order.STOP_FIRST)
                .setRetryClockMillis(!settled && transition.waitsForRestart() ? Math.max(1, nowMillis) : 0)
                .build();
    }

    private static Rollout.Builder initialize(Rollout.Builder rollout, UpdatePolicy policy, long nowMillis) {
        return rollout.setStartedClockMillis(nowMillis)
                .setPolicy(policy.config())
                .setProgressDeadlineClockMillis(policy.progressDeadline(nowMillis));
    }

    private static long mostCommonRevision(List<SlotTransition> transitions) {
        Map<Long, Long> counts = transitions.stream()
                .flatMap(transition -> transition.oldTasks().isEmpty()
                        ? transition.slot().lastDesired().stream()
                        : Stream.of(transition.oldTasks().getFirst()))
                .collect(Collectors.groupingBy(Task::getRevision, Collectors.counting()));
        Optional<Map.Entry<Long, Long>> mostCommon = counts.entrySet()
                .stream()
                .max(Map.Entry.<Long, Long>comparingByValue()
                        .thenComparing(Map.Entry.comparingByKey(Comparator.naturalOrder())));
        return mostCommon.map(Map.Entry::getKey).orElse(0L);
    }
}
