package dev.mure.manager.state.store;

import static dev.mure.manager.state.store.MultimapIndex.toIndex;

import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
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

    static final TaskTable EMPTY = new TaskTable(TreePMap.empty(), MultimapIndex.empty(), MultimapIndex.empty(), TreePSet.empty(),
            TreePSet.empty(), NodeLoads.EMPTY);

    /** Builds a table in bulk, much faster than adding the tasks one by one. */
    static TaskTable of(Collection<Task> tasks, Function<Task, ResourceDemand> demands) {
        NavigableMap<String, Task> byId = new TreeMap<>();
        tasks.forEach(task -> byId.put(task.getId(), task));
        NavigableSet<String> withoutNode = new TreeSet<>();
        tasks.stream().filter(TaskTable::isUnassigned).map(Task::getId).forEach(withoutNode::add);
        NavigableSet<String> leaving = new TreeSet<>();
        tasks.stream().filter(TaskStates::leaving).map(Task::getId).forEach(leaving::add);
        TaskTable table = new TaskTable(TreePMap.fromSortedMap(byId),
                tasks.stream().collect(toIndex(Task::getServiceId, TaskOrderKey::of)),
                tasks.stream()
                        .filter(task -> !task.getNodeId().isEmpty())
                        .collect(toIndex(Task::getNodeId, Task::getId)),
                TreePSet.fromSortedSet(withoutNode), TreePSet.fromSortedSet(leaving), NodeLoads.EMPTY);
        for (Task task : tasks) {
            table = table.loaded(task, demands);
        }
        return table;
    }

    Optional<Task> find(String id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Returns a service's tasks, ordered by slot, then oldest first. */
    List<Task> ofService(String serviceId) {
        return tasksAt(byService.get(serviceId));
    }

    /** Returns a slot's tasks, oldest first. */
    List<Task> ofSlot(String serviceId, int slot) {
        return tasksAt(slot(serviceId, slot));
    }

    /**
     * True if no task of the service changed between the two tables. Compares references, because every change creates
     * a new set of the service's tasks.
     */
    @SuppressWarnings("ReferenceEquality")
    boolean sharesService(TaskTable other, String serviceId) {
        return byService.sets().get(serviceId) == other.byService.sets().get(serviceId);
    }

    /** Returns a node's tasks, ordered by id. */
    List<Task> onNode(String nodeId) {
        return existing(byNode.get(nodeId));
    }

    /** Returns the tasks that have no node and are still desired, ordered by id. */
    List<Task> unassigned() {
        return existing(withoutNode);
    }

    /** Returns the tasks that have left the routes and not terminated, ordered by id. */
    List<Task> leavingTasks() {
        return existing(leaving);
    }

    /** Returns a table with a task that does not exist yet. */
    TaskTable plus(Task task, Function<Task, ResourceDemand> demands) {
        return with(byId.plus(task.getId(), task), byService.plus(task.getServiceId(), TaskOrderKey.of(task)))
                .placed(task)
                .loaded(task, demands);
    }

    /**
     * Returns a table with a task replaced by its next version, which has the same id, service, slot and creation
     * version.
     */
    TaskTable exchange(Task before, Task after, Function<Task, ResourceDemand> demands) {
        TaskTable next = with(byId.plus(after.getId(), after), byService
                .minus(before.getServiceId(), TaskOrderKey.of(before))
                .plus(after.getServiceId(), TaskOrderKey.of(after)));
        if (!inSamePlace(before, after)) {
            next = next.displaced(before).placed(after);
        }
        if (TaskStates.leaving(before) != TaskStates.leaving(after)) {
            next = next.withLeaving(
                    TaskStates.leaving(after) ? leaving.plus(after.getId()) : leaving.minus(after.getId()));
        }
        return NodeLoads.weighSame(before, after) ? next : next.unloaded(before, demands).loaded(after, demands);
    }

    TaskTable minus(Task task, Function<Task, ResourceDemand> demands) {
        return with(byId.minus(task.getId()), byService.minus(task.getServiceId(), TaskOrderKey.of(task)))
                .displaced(task)
                .withLeaving(leaving.minus(task.getId()))
                .unloaded(task, demands);
    }

    /** Returns a table in which the tasks of a revision have a different resource demand. */
    TaskTable exchangeDemand(String serviceId, long revision, ResourceDemand before, ResourceDemand after) {
        NodeLoads next = loads;
        for (TaskOrderKey key : byService.get(serviceId)) {
            if (key.task().getRevision() == revision && NodeLoads.weighs(key.task())) {
                next = next.exchange(key.task(), before, after);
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
    private static boolean inSamePlace(Task before, Task after) {
        return before.getNodeId().equals(after.getNodeId()) && TaskStates.wanted(before) == TaskStates.wanted(after);
    }

    private static boolean isUnassigned(Task task) {
        return task.getNodeId().isEmpty() && TaskStates.wanted(task);
    }

    private TaskTable placed(Task task) {
        if (!task.getNodeId().isEmpty()) {
            return new TaskTable(byId, byService, byNode.plus(task.getNodeId(), task.getId()), withoutNode, leaving,
                    loads);
        }
        return isUnassigned(task)
                ? new TaskTable(byId, byService, byNode, withoutNode.plus(task.getId()), leaving, loads)
                : this;
    }

    private TaskTable displaced(Task task) {
        return task.getNodeId().isEmpty()
                ? new TaskTable(byId, byService, byNode, withoutNode.minus(task.getId()), leaving, loads)
                : new TaskTable(byId, byService, byNode.minus(task.getNodeId(), task.getId()), withoutNode, leaving,
                        loads);
    }

    private TaskTable loaded(Task task, Function<Task, ResourceDemand> demands) {
        return NodeLoads.weighs(task) ? with(loads.plus(task, demands.apply(task), siblings(task))) : this;
    }

    private TaskTable unloaded(Task task, Function<Task, ResourceDemand> demands) {
        return NodeLoads.weighs(task) ? with(loads.minus(task, demands.apply(task), siblings(task))) : this;
    }

    /** Returns the number of other tasks of the same slot that count toward the node's load. */
    private int siblings(Task task) {
        int count = 0;
        for (TaskOrderKey key : slot(task.getServiceId(), task.getSlot())) {
            Task other = key.task();
            if (!other.getId().equals(task.getId()) && other.getNodeId().equals(task.getNodeId())
                    && NodeLoads.weighs(other)) {
                count++;
            }
        }
        return count;
    }

    private SortedSet<TaskOrderKey> slot(String serviceId, int slot) {
        return byService.get(serviceId).subSet(TaskOrderKey.before(slot), TaskOrderKey.after(slot));
    }

    private static List<Task> tasksAt(SortedSet<TaskOrderKey> keys) {
        if (keys.isEmpty()) {
            return List.of();
        }
        List<Task> tasks = new ArrayList<>();
        for (TaskOrderKey key : keys) {
            tasks.add(key.task());
        }
        return List.copyOf(tasks);
    }

    private List<Task> existing(Collection<String> ids) {
        return ids.stream()
                .map(id -> Objects.requireNonNull(byId.get(id), "an index names a task that does not exist"))
                .toList();
    }
}
