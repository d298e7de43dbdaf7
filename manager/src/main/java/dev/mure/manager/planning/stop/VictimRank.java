package dev.mure.manager.planning.stop;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Task;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A slot's place in the one order in which updates, evictions and scale-downs stop tasks: unavailable slots first, and
 * primaries last. Of the rest, those that must leave their node anyway go first. Callers break the remaining ties.
 *
 * @param primarySinceMillis 0 unless the slot has an available primary. The newest goes last, because the others may be
 *     about to step down
 */
public record VictimRank(Availability availability, long primarySinceMillis,
        boolean mayStay) implements Comparable<VictimRank> {

    /** The first to go first. */
    public enum Availability {
        WITHOUT_NODE, KEPT_UNHEALTHY, STARTING, AVAILABLE
    }

    private static final Comparator<VictimRank> ORDER = Comparator.comparing(VictimRank::availability)
            .thenComparingLong(VictimRank::primarySinceMillis).thenComparing(VictimRank::mayStay);

    public static VictimRank of(ClusterState state, Slot slot) {
        List<Task> placed = slot.tasks().stream()
                .filter(task -> EffectiveTaskState.fillsSlot(state, task) && !EffectiveTaskState.isUnassigned(task))
                .toList();
        long primarySince = placed.stream().filter(task -> TaskStates.isPrimary(task) && TaskStates.isAvailable(task))
                .mapToLong(task -> Math.max(1, task.getStatus().getPrimaryClockMillis())).max().orElse(0);
        return new VictimRank(availabilityOf(placed), primarySince,
                placed.stream().noneMatch(task -> Eviction.isDue(state, task)));
    }

    /** Sorts by the ranks of the items' slots, and keeps the order of equals. */
    public static <T> List<T> sorted(ClusterState state, Stream<T> items, Function<T, Slot> slotOf) {
        return items.map(item -> Map.entry(of(state, slotOf.apply(item)), item)).sorted(Map.Entry.comparingByKey())
                .map(Map.Entry::getValue).toList();
    }

    private static Availability availabilityOf(List<Task> placed) {
        if (placed.isEmpty()) {
            return Availability.WITHOUT_NODE;
        }
        if (placed.stream().anyMatch(TaskStates::isAvailable)) {
            return Availability.AVAILABLE;
        }
        return placed.stream().anyMatch(TaskStates::isKeptUnhealthy)
                ? Availability.KEPT_UNHEALTHY
                : Availability.STARTING;
    }

    public boolean isPrimary() {
        return primarySinceMillis > 0;
    }

    @Override
    public int compareTo(VictimRank other) {
        return ORDER.compare(this, other);
    }
}
