package dev.mure.manager.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.Task;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/** Gives the tests of other packages access to the slot indexes of a state. */
public final class SlotIndexes {

    private SlotIndexes() {}

    /** Returns the same state with indexes that let a planner skip no slot. */
    public static ClusterState disable(ClusterState state) {
        TreePMap<String, SlotIndex> indexes = TreePMap.empty();
        for (String serviceId : state.taskTable().byService().sets().keySet()) {
            TreePSet<Integer> all = TreePSet.from(state.tasksOfService(serviceId).stream().map(Task::getSlot).toList());
            indexes = indexes.plus(serviceId, new SlotIndex(TreePMap.empty(), all, all, all));
        }
        return new ClusterState(state.index(), state.clockMillis(), state.wallTime(), state.cluster(),
                state.nodeTable(), state.serviceTable(), state.revisionTable(), state.rolloutTable(),
                state.taskTable(), indexes, state.requestTable(), state.noOpTable(), state.objectTable(),
                state.eventTable(), state.originals(), state.sizeBytes(), state.levelCeiling());
    }

    /** Asserts that the incrementally maintained indexes equal those that are built from the tasks and nodes. */
    public static void assertCurrent(ClusterState state) {
        Map<String, Object> actual = new HashMap<>();
        state.slotTable().forEach((serviceId, index) -> actual.put(serviceId, contentOf(index)));
        Map<String, Object> expected = new HashMap<>();
        for (String serviceId : state.taskTable().byService().sets().keySet()) {
            expected.put(serviceId, contentOf(SlotIndex.of(state.tasksOfService(serviceId), state::node)));
        }
        assertThat(actual).isEqualTo(expected);
    }

    private static List<Object> contentOf(SlotIndex index) {
        return List.of(index.steadyByRevision(), List.copyOf(index.unsteady()), List.copyOf(index.withFailures()),
                List.copyOf(index.toRestart()));
    }
}
