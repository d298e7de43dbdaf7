package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.Comparator;
import java.util.List;

/**
 * Defines the order in which slots get lanes: slots with a kept unhealthy task first, then slots that are not running,
 * then slots that must leave their node anyway, then by number. Retries follow, and primaries come last.
 */
public final class SlotPriority {

    /** Orders primaries by the time since which they lead. All other slots are equal, and precede them. */
    static final Comparator<SlotTransition> PRIMARIES_LAST = Comparator.comparing(SlotTransition::hasOldPrimary)
            .thenComparingLong(SlotTransition::primarySinceMillis)
            .thenComparingInt(transition -> transition.hasOldPrimary() ? transition.number() : 0);

    private SlotPriority() {}

    /** Returns the numbers of the slots that have not been started and can currently be updated, in priority order. */
    public static List<Integer> upcoming(ClusterState state, Service service, Rollout rollout) {
        RolloutDraft progress = new RolloutDraft(rollout);
        return SlotTransition.allOf(state, service)
                .stream()
                .filter(transition -> transition.isDirty() && !progress.started(transition.number()))
                .sorted(comparator(state, progress))
                .map(SlotTransition::number)
                .toList();
    }

    static Comparator<SlotTransition> comparator(ClusterState state, RolloutDraft progress) {
        return PRIMARIES_LAST
                .thenComparing(transition -> !transition.isKeptUnhealthy())
                .thenComparing(transition -> progress.find(transition.number())
                        .filter(slot -> !slot.getFailedTaskId().isEmpty())
                        .isPresent())
                .thenComparing(SlotTransition::isRunning)
                .thenComparing(
                        transition -> transition.serving().stream().noneMatch(task -> Eviction.isDue(state, task)))
                .thenComparingInt(SlotTransition::number);
    }
}
