package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ReplacedSlots;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the slots of a service whose tasks have yet to be replaced, or of a job that have to run again. Unlike a
 * forecast, this runs no planner, so it is cheap enough for every service of a stack.
 *
 * @param state the state after the change, before the planners have seen it
 */
public record OutdatedSlots(ClusterState state, Service service) {

    private static final int MAX_NAMED_SLOTS = 12;

    /** Describes the slots; empty if there are none, or if they wait for a user to resume the rollout. */
    public Optional<ReplacedSlots> plan() {
        boolean paused = state.rollout(service.getId()).filter(RolloutStates::isPaused)
                .filter(rollout -> rollout.getToRevision() == service.getRevision()).isPresent();
        if (paused || service.hasScheduleStatus()) {
            return Optional.empty();
        }
        List<Slot> slots = Slot.existingOf(state, service.getId());
        Set<Integer> removed =
                new SurplusSlots(state, service).among(slots).stream().map(Slot::number).collect(Collectors.toSet());
        CurrentSpec current = new CurrentSpec(state, service);
        List<Integer> outdated = slots.stream()
                .filter(slot -> !removed.contains(slot.number()) && isOutdated(current, slot))
                .map(Slot::number).toList();
        return Optional.of(outdated).filter(numbers -> !numbers.isEmpty())
                .map(numbers -> ReplacedSlots.newBuilder().setCount(numbers.size())
                        .addAllNumbers(numbers.subList(0, Math.min(MAX_NAMED_SLOTS, numbers.size()))).build());
    }

    /**
     * A job runs every slot that has no task in the current run, whatever the specs of its other tasks are. The slot of
     * a global service ends with no replacement if its node is no longer eligible.
     */
    private boolean isOutdated(CurrentSpec current, Slot slot) {
        return slot.desiredTasks().stream().findFirst().or(slot::lastDesired)
                .filter(task -> service.hasJob()
                        ? slot.tasks().stream().noneMatch(current::isInCurrentRun)
                        : !current.isUpToDate(task))
                .filter(task -> !service.hasGlobal() || task.getNodeId().isEmpty() || current.isOnEligibleNode(task))
                .isPresent();
    }
}
