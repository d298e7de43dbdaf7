package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.stop.VictimRank;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.Comparator;
import java.util.List;

/** Defines the order in which slots get lanes: that of their {@link VictimRank}, except that retries and {@link LateSlots} follow. */
public final class SlotPriority {

    private SlotPriority() {}

    /** Returns the numbers of the slots that have not been started and can currently be updated, in priority order. */
    public static List<Integer> upcoming(ClusterState state, Service service, Rollout rollout) {
        RolloutDraft progress = new RolloutDraft(rollout);
        return SlotTransition.allOf(state, service)
                .stream()
                .filter(transition -> transition.isDirty() && !progress.started(transition.number()))
                .sorted(comparator(progress))
                .map(SlotTransition::number)
                .toList();
    }

    /** A kept task does not wait with its retry, because it uses the budget that the others need. */
    static Comparator<SlotTransition> comparator(RolloutDraft progress) {
        return LateSlots.ORDER
                .thenComparing(transition -> !transition.isKeptUnhealthy()
                        && progress.find(transition.number()).filter(slot -> !slot.getFailedTaskId().isEmpty())
                                .isPresent())
                .thenComparing(SlotTransition::victimRank)
                .thenComparingInt(SlotTransition::number);
    }
}
