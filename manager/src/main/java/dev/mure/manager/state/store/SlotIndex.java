package dev.mure.manager.state.store;

import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * Classifies the slots of one service, so that planners need not visit all of them. Immutable, derived from the tasks
 * and nodes, and not stored.
 *
 * <p>A slot is <em>steady</em> if one task runs in it as desired, on a node that is ready and active, and its other
 * tasks are history. Nearly all slots of a large service are steady, even during an update.
 */
public final class SlotIndex {

    static final SlotIndex EMPTY =
            new SlotIndex(TreePMap.empty(), TreePSet.empty(), TreePSet.empty(), TreePSet.empty());

    /** Above the limit of replicas. Higher numbers are never steady, so that no log entry can inflate a bit set. */
    private static final int MAX_STEADY_SLOT = 1 << 17;

    /** The bit sets are never modified, and never empty. */
    private final TreePMap<Long, BitSet> steady;
    private final TreePSet<Integer> unsteady;
    private final TreePSet<Integer> withFailures;
    private final TreePSet<Integer> toRestart;

    SlotIndex(TreePMap<Long, BitSet> steady, TreePSet<Integer> unsteady, TreePSet<Integer> withFailures,
            TreePSet<Integer> toRestart) {
        this.steady = steady;
        this.unsteady = unsteady;
        this.withFailures = withFailures;
        this.toRestart = toRestart;
    }

    /**
     * Builds an index in bulk.
     *
     * @param tasks all tasks of a service, ordered by slot, then oldest first
     */
    static SlotIndex of(List<Task> tasks, Function<String, Optional<Node>> nodes) {
        SortedMap<Long, BitSet> steady = new TreeMap<>();
        SortedSet<Integer> unsteady = new TreeSet<>();
        SortedSet<Integer> withFailures = new TreeSet<>();
        SortedSet<Integer> toRestart = new TreeSet<>();
        int from = 0;
        while (from < tasks.size()) {
            int slot = tasks.get(from).getSlot();
            int to = from + 1;
            while (to < tasks.size() && tasks.get(to).getSlot() == slot) {
                to++;
            }
            List<Task> slotTasks = tasks.subList(from, to);
            steadyTask(slotTasks, nodes).ifPresentOrElse(
                    task -> steady.computeIfAbsent(task.getRevision(), _ -> new BitSet()).set(slot),
                    () -> unsteady.add(slot));
            if (hasFailure(slotTasks)) {
                withFailures.add(slot);
            }
            if (awaitsRestart(slotTasks)) {
                toRestart.add(slot);
            }
            from = to;
        }
        return new SlotIndex(TreePMap.fromSortedMap(steady), TreePSet.fromSortedSet(unsteady),
                TreePSet.fromSortedSet(withFailures), TreePSet.fromSortedSet(toRestart));
    }

    /** Returns a copy of the numbers of the steady slots, by the revision that they run. */
    public SortedMap<Long, BitSet> steadyByRevision() {
        SortedMap<Long, BitSet> copy = new TreeMap<>();
        steady.forEach((revision, slots) -> copy.put(revision, (BitSet) slots.clone()));
        return copy;
    }

    public Set<Long> steadyRevisions() {
        return steady.keySet();
    }

    public int steadyCount() {
        int count = 0;
        for (BitSet slots : steady.values()) {
            count += slots.cardinality();
        }
        return count;
    }

    /** Returns the numbers of the other slots that have a task. */
    public SortedSet<Integer> unsteady() {
        return unsteady;
    }

    /** Returns the numbers of the slots, steady or not, that have a failed task. */
    public SortedSet<Integer> withFailures() {
        return withFailures;
    }

    /** Returns the numbers of the slots whose task has yet to stop for a restart that a user has requested. */
    public SortedSet<Integer> toRestart() {
        return toRestart;
    }

    boolean isEmpty() {
        return steady.isEmpty() && unsteady.isEmpty();
    }

    /**
     * Returns the index after a slot has changed.
     *
     * @param tasks the slot's tasks, oldest first
     */
    SlotIndex with(int slot, List<Task> tasks, Function<String, Optional<Node>> nodes) {
        TreePMap<Long, BitSet> nextSteady = steady;
        for (Map.Entry<Long, BitSet> entry : steady.entrySet()) {
            if (slot >= 0 && entry.getValue().get(slot)) {
                nextSteady = flip(nextSteady, entry.getKey(), slot);
            }
        }
        Optional<Task> running = steadyTask(tasks, nodes);
        if (running.isPresent()) {
            nextSteady = flip(nextSteady, running.get().getRevision(), slot);
        }
        return new SlotIndex(nextSteady,
                running.isEmpty() && !tasks.isEmpty() ? unsteady.plus(slot) : unsteady.minus(slot),
                hasFailure(tasks) ? withFailures.plus(slot) : withFailures.minus(slot),
                awaitsRestart(tasks) ? toRestart.plus(slot) : toRestart.minus(slot));
    }

    private static TreePMap<Long, BitSet> flip(TreePMap<Long, BitSet> steady, long revision, int slot) {
        BitSet before = steady.get(revision);
        BitSet after = before == null ? new BitSet() : (BitSet) before.clone();
        after.flip(slot);
        return after.isEmpty() ? steady.minus(revision) : steady.plus(revision, after);
    }

    /** True if a task's change cannot affect the index, because the task keeps its slot unsteady before and after. */
    static boolean isUnaffected(Task before, Task after) {
        return isInTransition(before) && isInTransition(after) && !after.getRestartRequested();
    }

    /** True if the slots on this node may be steady. */
    static boolean allowsSteadySlots(Optional<Node> node) {
        return node.isPresent() && node.get().getState() == NodeState.NODE_STATE_READY
                && node.get().getMessage().isEmpty() && NodeConditions.isActive(node.get())
                && !node.get().getLeaving();
    }

    /** Returns the running task of a steady slot; empty if the slot is not steady. */
    private static Optional<Task> steadyTask(List<Task> tasks, Function<String, Optional<Node>> nodes) {
        Optional<Task> running = Optional.empty();
        for (Task task : tasks) {
            if (running.isEmpty() && runsAsDesired(task)) {
                running = Optional.of(task);
            } else if (TaskStates.isDesired(task) || !TaskStates.isTerminal(task)) {
                return Optional.empty();
            }
        }
        return running.filter(task -> task.getSlot() >= 0 && task.getSlot() <= MAX_STEADY_SLOT
                && !task.getRestartRequested()
                && isOnItsNode(task, tasks.getLast().getOnlyNodeId())
                && allowsSteadySlots(nodes.apply(task.getNodeId())));
    }

    private static boolean isOnItsNode(Task task, String pinnedNodeId) {
        return pinnedNodeId.isEmpty() || pinnedNodeId.equals(task.getNodeId());
    }

    private static boolean runsAsDesired(Task task) {
        return TaskStates.isRunning(task) && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && !TaskStates.failsCheck(task);
    }

    private static boolean isInTransition(Task task) {
        return !runsAsDesired(task) && !TaskStates.isTerminal(task);
    }

    private static boolean awaitsRestart(List<Task> tasks) {
        for (Task task : tasks) {
            if (task.getRestartRequested() && TaskStates.isLive(task)) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasFailure(List<Task> tasks) {
        for (Task task : tasks) {
            if (TaskStates.hasFailed(task)) {
                return true;
            }
        }
        return false;
    }
}
