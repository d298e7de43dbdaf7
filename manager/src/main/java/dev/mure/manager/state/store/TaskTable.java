package dev.mure.manager.state.store;

import static java.util.stream.Collectors.collectingAndThen;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toCollection;

import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collector;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * All tasks, with indexes by service and by node, and the resulting node loads. Immutable: every change returns a new
 * table. Changes take a function that returns a task's resource demand, because the demand is stored in the task's
 * revision.
 *
 * @param withoutNode the ids of the tasks that have no node and are still desired
 * @param leaving the ids of the tasks that have left the routes and not terminated
 */
record TaskTable(TreePMap<String, Task> byId, MultimapIndex<TaskOrderKey> byService, MultimapIndex<String> byNode,
        TreePSet<String> withoutNode, TreePSet<String> leaving, NodeLoads loads) {

    static final TaskTable EMPTY =
            new TaskTable(TreePMap.empty(), MultimapIndex.empty(), MultimapIndex.empty(), TreePSet.empty(),
                    TreePSet.empty(), NodeLoads.EMPTY);

    /** Looking up a slot costs about as much as iterating over this many tasks. */
    private static final int SLOT_LOOKUP_COST = 16;

    /** Builds a table in bulk, much faster than adding the tasks one by one. */
    static TaskTable of(Collection<Task> tasks, Function<Task, ResourceDemand> demands) {
        NavigableMap<String, Task> byId = new TreeMap<>();
        tasks.forEach(task -> byId.put(task.getId(), task));
        NavigableSet<String> withoutNode = new TreeSet<>();
        tasks.stream().filter(TaskTable::isUnassigned).map(Task::getId).forEach(withoutNode::add);
        NavigableSet<String> leaving = new TreeSet<>();
        tasks.stream().filter(TaskStates::isLeaving).map(Task::getId).forEach(leaving::add);
        TaskTable table = new TaskTable(TreePMap.fromSortedMap(byId),
                tasks.stream().collect(MultimapIndex.toIndex(Task::getServiceId, TaskOrderKey::of)),
                tasks.stream()
                        .filter(task -> !task.getNodeId().isEmpty())
                        .collect(MultimapIndex.toIndex(Task::getNodeId, Task::getId)),
                TreePSet.fromSortedSet(withoutNode), TreePSet.fromSortedSet(leaving), NodeLoads.EMPTY);
        for (Task task : tasks) {
            table = table.withLoad(task, demands);
        }
        return table;
    }

    Optional<Task> find(String id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Returns a service's tasks, ordered by slot, then oldest first. */
    List<Task> ofService(String serviceId) {
        return toTasks(byService.get(serviceId));
    }

    /** Returns a slot's tasks, oldest first. */
    List<Task> ofSlot(String serviceId, int slot) {
        return toTasks(slotKeys(serviceId, slot));
    }

    /** Returns the tasks of some slots, ordered by slot, then oldest first. */
    List<Task> ofSlots(String serviceId, SortedSet<Integer> slots) {
        List<Task> tasks = new ArrayList<>();
        SortedSet<TaskOrderKey> all = byService.get(serviceId);
        if (slots.size() < all.size() / SLOT_LOOKUP_COST) {
            slots.forEach(slot -> tasks.addAll(ofSlot(serviceId, slot)));
        } else if (!slots.isEmpty()) {
            Set<Integer> wanted = new HashSet<>(slots);
            all.stream().filter(key -> wanted.contains(key.slot())).forEach(key -> tasks.add(key.task()));
        }
        return tasks;
    }

    /**
     * True if no task of the service changed between the two tables. Compares references, because every change creates
     * a new set of the service's tasks.
     */
    @SuppressWarnings("ReferenceEquality")
    boolean hasSameTasks(TaskTable other, String serviceId) {
        return byService.sets().get(serviceId) == other.byService.sets().get(serviceId);
    }

    /** Returns a node's tasks, ordered by id. */
    List<Task> onNode(String nodeId) {
        return findAll(byNode.get(nodeId));
    }

    /** Returns the tasks that have no node and are still desired, ordered by id. */
    List<Task> unassigned() {
        return findAll(withoutNode);
    }

    /** Returns the tasks that have left the routes and not terminated, ordered by id. */
    List<Task> leavingTasks() {
        return findAll(leaving);
    }

    /** Returns a table with a task that does not exist yet. */
    TaskTable plus(Task task, Function<Task, ResourceDemand> demands) {
        return with(byId.plus(task.getId(), task), byService.plus(task.getServiceId(), TaskOrderKey.of(task)))
                .withPlacement(task)
                .withLoad(task, demands);
    }

    /**
     * Returns a table with a task replaced by its next version, which has the same id, service, slot and creation
     * version.
     */
    TaskTable replace(Task before, Task after, Function<Task, ResourceDemand> demands) {
        TaskTable next = with(byId.plus(after.getId(), after), byService
                .minus(before.getServiceId(), TaskOrderKey.of(before))
                .plus(after.getServiceId(), TaskOrderKey.of(after)));
        if (!hasSamePlacement(before, after)) {
            next = next.withoutPlacement(before).withPlacement(after);
        }
        if (TaskStates.isLeaving(before) != TaskStates.isLeaving(after)) {
            next = next.withLeaving(
                    TaskStates.isLeaving(after) ? leaving.plus(after.getId()) : leaving.minus(after.getId()));
        }
        return NodeLoads.hasSameLoad(before, after) ? next : next.withoutLoad(before, demands).withLoad(after, demands);
    }

    TaskTable minus(Task task, Function<Task, ResourceDemand> demands) {
        return with(byId.minus(task.getId()), byService.minus(task.getServiceId(), TaskOrderKey.of(task)))
                .withoutPlacement(task)
                .withLeaving(leaving.minus(task.getId()))
                .withoutLoad(task, demands);
    }

    /** Returns a table in which the tasks of a revision have a different resource demand. */
    TaskTable replaceDemand(String serviceId, long revision, ResourceDemand before, ResourceDemand after) {
        NodeLoads next = loads;
        for (TaskOrderKey key : byService.get(serviceId)) {
            if (key.task().getRevision() == revision && NodeLoads.countsTowardLoad(key.task())) {
                next = next.replaceDemand(key.task(), before, after);
            }
        }
        return with(next);
    }

    private TaskTable with(TreePMap<String, Task> nextById, MultimapIndex<TaskOrderKey> nextByService) {
        return new TaskTable(nextById, nextByService, byNode, withoutNode, leaving, loads);
    }

    private TaskTable withLeaving(TreePSet<String> next) {
        return new TaskTable(byId, byService, byNode, withoutNode, next, loads);
    }

    private TaskTable with(NodeLoads next) {
        return new TaskTable(byId, byService, byNode, withoutNode, leaving, next);
    }

    /** True if the node indexes need no update, as after most changes, which only affect the status. */
    private static boolean hasSamePlacement(Task before, Task after) {
        return before.getNodeId().equals(after.getNodeId())
                && TaskStates.isDesired(before) == TaskStates.isDesired(after);
    }

    private static boolean isUnassigned(Task task) {
        return task.getNodeId().isEmpty() && TaskStates.isDesired(task);
    }

    private TaskTable withPlacement(Task task) {
        if (!task.getNodeId().isEmpty()) {
            return new TaskTable(byId, byService, byNode.plus(task.getNodeId(), task.getId()), withoutNode, leaving,
                    loads);
        }
        return isUnassigned(task)
                ? new TaskTable(byId, byService, byNode, withoutNode.plus(task.getId()), leaving, loads)
                : this;
    }

    private TaskTable withoutPlacement(Task task) {
        return task.getNodeId().isEmpty()
                ? new TaskTable(byId, byService, byNode, withoutNode.minus(task.getId()), leaving, loads)
                : new TaskTable(byId, byService, byNode.minus(task.getNodeId(), task.getId()), withoutNode, leaving,
                        loads);
    }

    private TaskTable withLoad(Task task, Function<Task, ResourceDemand> demands) {
        return NodeLoads.countsTowardLoad(task)
                ? with(loads.plus(task, demands.apply(task), countSiblings(task)))
                : this;
    }

    private TaskTable withoutLoad(Task task, Function<Task, ResourceDemand> demands) {
        return NodeLoads.countsTowardLoad(task)
                ? with(loads.minus(task, demands.apply(task), countSiblings(task)))
                : this;
    }

    /** Returns the number of other tasks of the same slot that count toward the node's load. */
    private int countSiblings(Task task) {
        int count = 0;
        for (TaskOrderKey key : slotKeys(task.getServiceId(), task.getSlot())) {
            Task other = key.task();
            if (!other.getId().equals(task.getId()) && other.getNodeId().equals(task.getNodeId())
                    && NodeLoads.countsTowardLoad(other)) {
                count++;
            }
        }
        return count;
    }

    private SortedSet<TaskOrderKey> slotKeys(String serviceId, int slot) {
        return byService.get(serviceId).subSet(TaskOrderKey.lowerBound(slot), TaskOrderKey.upperBound(slot));
    }

    private static List<Task> toTasks(SortedSet<TaskOrderKey> keys) {
        if (keys.isEmpty()) {
            return List.of();
        }
        List<Task> tasks = new ArrayList<>();
        for (TaskOrderKey key : keys) {
            tasks.add(key.task());
        }
        return List.copyOf(tasks);
    }

    private List<Task> findAll(Collection<String> ids) {
        return ids.stream()
                .map(id -> Objects.requireNonNull(byId.get(id), "an index names a task that does not exist"))
                .toList();
    }

    /**
     * Orders a service's tasks by slot, then by age, oldest first. Carries the task itself, for callers that read all
     * tasks of a service.
     *
     * @param task the current version of the task; not part of the order
     */
    record TaskOrderKey(int slot, long createdVersion, String taskId,
            Task task) implements Comparable<TaskOrderKey> {

        static TaskOrderKey of(Task task) {
            return new TaskOrderKey(task.getSlot(), task.getMeta().getCreatedVersion(), task.getId(), task);
        }

        /** Returns a key that sorts before every task of the slot. */
        static TaskOrderKey lowerBound(int slot) {
            return new TaskOrderKey(slot, Long.MIN_VALUE, "", Task.getDefaultInstance());
        }

        /** Returns a key that sorts after every task of the slot. */
        static TaskOrderKey upperBound(int slot) {
            return new TaskOrderKey(slot, Long.MAX_VALUE, "", Task.getDefaultInstance());
        }

        @Override
        public int compareTo(TaskOrderKey other) {
            if (slot != other.slot) {
                return Integer.compare(slot, other.slot);
            }
            return createdVersion != other.createdVersion
                    ? Long.compare(createdVersion, other.createdVersion)
                    : taskId.compareTo(other.taskId);
        }
    }

    /**
     * A persistent multimap from a key to an ordered set; keys without values are removed.
     *
     * @param <V> the values, in their natural order
     */
    record MultimapIndex<V extends Comparable<V>>(TreePMap<String, TreePSet<V>> sets) {

        static <V extends Comparable<V>> MultimapIndex<V> empty() {
            return new MultimapIndex<>(TreePMap.empty());
        }

        /** Returns a collector that builds an index in bulk, much faster than adding the values one by one. */
        static <T, V extends Comparable<V>> Collector<T, ?, MultimapIndex<V>> toIndex(Function<T, String> key,
                Function<T, V> value) {
            Collector<V, ?, TreeSet<V>> sorted = toCollection(TreeSet::new);
            return collectingAndThen(
                    groupingBy(key, TreeMap::new, mapping(value, collectingAndThen(sorted, TreePSet::fromSortedSet))),
                    sets -> new MultimapIndex<>(TreePMap.fromSortedMap(sets)));
        }

        PSortedSet<V> get(String key) {
            return Objects.requireNonNullElseGet(sets.get(key), TreePSet::<V>empty);
        }

        MultimapIndex<V> plus(String key, V value) {
            TreePSet<V> set = Objects.requireNonNullElseGet(sets.get(key), TreePSet::<V>empty);
            return new MultimapIndex<>(sets.plus(key, set.plus(value)));
        }

        MultimapIndex<V> minus(String key, V value) {
            TreePSet<V> remaining = Objects.requireNonNullElseGet(sets.get(key), TreePSet::<V>empty).minus(value);
            return new MultimapIndex<>(remaining.isEmpty() ? sets.minus(key) : sets.plus(key, remaining));
        }
    }
}
