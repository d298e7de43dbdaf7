package dev.mure.manager.state.store;

import dev.mure.v1.Task;
import java.util.Objects;
import java.util.SortedMap;
import java.util.function.UnaryOperator;
import org.pcollections.TreePMap;

/**
 * The load of every node, and the number of live tasks per service and node. Updated incrementally as tasks are
 * created, terminate and are removed.
 */
record NodeLoads(TreePMap<String, NodeLoad> byNode, TreePMap<String, TreePMap<String, Integer>> liveByService) {

    static final NodeLoads EMPTY = new NodeLoads(TreePMap.empty(), TreePMap.empty());

    /** True if two versions of a task contribute the same load, as they do after most changes. */
    static boolean weighSame(Task before, Task after) {
        return weighs(before) == weighs(after) && TaskStates.live(before) == TaskStates.live(after)
                && before.getNodeId().equals(after.getNodeId())
                && before.getServiceId().equals(after.getServiceId())
                && before.getSlot() == after.getSlot()
                && before.getRevision() == after.getRevision();
    }

    /**
     * True if a task counts toward its node's load. The demand of a task that no manager had a record of is unknown, so
     * such a task does not count.
     */
    static boolean weighs(Task task) {
        return TaskStates.occupies(task) && !task.getServiceId().isEmpty();
    }

    NodeLoad on(String nodeId) {
        return Objects.requireNonNullElse(byNode.get(nodeId), NodeLoad.NONE);
    }

    SortedMap<String, Integer> liveOf(String serviceId) {
        return countsOf(serviceId);
    }

    /**
     * Returns the loads with one more counted task.
     *
     * @param siblings the number of other counted tasks of its slot on its node
     */
    NodeLoads plus(Task task, ResourceDemand demand, int siblings) {
        NodeLoads next = change(task.getNodeId(), load -> load.plus(demand));
        if (siblings > 0) {
            next = next.change(task.getNodeId(), load -> load.sharing(slotOf(task)));
        }
        return TaskStates.live(task) ? next.countLive(task, 1) : next;
    }

    /** Returns the loads without a task that was added earlier; takes the same arguments as {@link #plus}. */
    NodeLoads minus(Task task, ResourceDemand demand, int siblings) {
        NodeLoads next = change(task.getNodeId(), load -> load.minus(demand));
        if (siblings == 1) {
            next = next.change(task.getNodeId(), load -> load.notSharing(slotOf(task)));
        }
        return TaskStates.live(task) ? next.countLive(task, -1) : next;
    }

    /** Returns the loads after a task's demand has changed. */
    NodeLoads exchange(Task task, ResourceDemand before, ResourceDemand after) {
        return change(task.getNodeId(), load -> load.minus(before).plus(after));
    }

    private NodeLoads countLive(Task task, int more) {
        TreePMap<String, Integer> counts = countsOf(task.getServiceId());
        int count = counts.getOrDefault(task.getNodeId(), 0) + more;
        TreePMap<String, Integer> next =
                count == 0 ? counts.minus(task.getNodeId()) : counts.plus(task.getNodeId(), count);
        NodeLoads counted = new NodeLoads(byNode, next.isEmpty()
                ? liveByService.minus(task.getServiceId())
                : liveByService.plus(task.getServiceId(), next));
        return counted.change(task.getNodeId(), load -> load.plusLive(more));
    }

    private TreePMap<String, Integer> countsOf(String serviceId) {
        return Objects.requireNonNullElseGet(liveByService.get(serviceId), TreePMap::<String, Integer>empty);
    }

    private NodeLoads change(String nodeId, UnaryOperator<NodeLoad> change) {
        NodeLoad next = change.apply(on(nodeId));
        return new NodeLoads(next.isNone() ? byNode.minus(nodeId) : byNode.plus(nodeId, next), liveByService);
    }

    private static SharedSlot slotOf(Task task) {
        return new SharedSlot(task.getServiceId(), task.getSlot());
    }
}
