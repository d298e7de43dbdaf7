package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.orchestrator.EvictionGate;
import dev.mure.manager.planning.rollout.SwapGate;
import dev.mure.manager.planning.rollout.SwapWait;
import dev.mure.manager.planning.rollout.UpdateHolds;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;

/** Finds the conditions of a service's tasks that keep all of them from being replaced. */
public record BlockedStops(ClusterState state, long nowMillis) {

    /** Reports an explicit budget that holds up a stop, and that slots without any task have used up. */
    public Optional<Cause> usedUpBudget(Service service) {
        if (!service.hasMaxUnavailable() || service.hasJob()) {
            return Optional.empty();
        }
        Optional<Rollout> rollout = state.rollout(service.getId()).filter(update -> waitsForBudget(service, update));
        StopCause cause = rollout.filter(RolloutStates::isRollback).isPresent()
                ? StopCause.STOP_CAUSE_ROLLBACK
                : StopCause.STOP_CAUSE_UPDATE;
        List<Slot> empty = new StopGate(state, service, nowMillis).budget(cause).emptySlotsThatUseItUp();
        if (empty.isEmpty()) {
            return Optional.empty();
        }
        return rollout.map(update -> RolloutStates.isRollback(update) ? "its rollback" : "its update")
                .or(() -> heldTask(service).map(task -> SlotName.of(state, task)))
                .map(waiting -> new Cause(ProblemKind.BUDGET_USED_UP, Urgency.URGENCY_WAITS,
                        "max-unavailable allows no further task to stop, so " + waiting + " waits",
                        () -> new Advice(
                                "bring the missing tasks back, or accept one more outage"
                                        + Advice.inComposeFile(service, "max-unavailable"),
                                "mure service update --max-unavailable " + (empty.size() + 1) + ' '
                                        + service.getName()))
                        .addDetails(() -> empty.stream()
                                .map(slot -> SlotName.of(state, slot.tasks().getLast()) + " has no running task")
                                .toList()));
    }

    private boolean waitsForBudget(Service service, Rollout rollout) {
        return RolloutStates.isInProgress(rollout)
                ? SwapWait.bySlot(state, service, rollout, nowMillis).containsValue(SwapGate.Rule.BUDGET)
                : rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PROGRESS && !rollout.hasFailure();
    }

    private Optional<Task> heldTask(Service service) {
        EvictionGate gate = EvictionGate.of(state, service, nowMillis);
        return state.tasksOfService(service.getId()).stream()
                .filter(task -> EffectiveTaskState.mayBeRunning(state, task)
                        && Eviction.isDue(state, task)
                        && gate.decisionFor(task) instanceof EvictionGate.Decision.NoBudget)
                .findFirst();
    }

    /** Reports a service in which no task has led for longer than an election takes. */
    public Optional<Cause> missingPrimary(Service service) {
        if (!TaskPolicies.hasPrimaryCommand(state, service)) {
            return Optional.empty();
        }
        List<Slot> slots = Slot.existingOf(state, service.getId());
        long lastReport = slots.stream().flatMap(slot -> slot.tasks().stream())
                .mapToLong(task -> task.getStatus().getClockMillis()).max().orElse(0);
        long since = Math.max(lastReport, service.getPrevious().getUpdatedClockMillis());
        return nowMillis - since >= UpdateHolds.NO_PRIMARY_MILLIS && UpdateHolds.lacksPrimary(state, service, slots)
                ? Optional.of(new Cause(ProblemKind.NO_PRIMARY, Urgency.URGENCY_BROKEN,
                        "all tasks run, but primary-cmd succeeds in none of them",
                        () -> new Advice("if no member leads, find out why; otherwise correct --primary-cmd",
                                "mure service logs " + service.getName())))
                : Optional.empty();
    }
}
