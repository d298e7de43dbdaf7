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
    static boolean hasSameLoad(Task before, Task after) {
        return countsTowardLoad(before) == countsTowardLoad(after)
                && TaskStates.isLive(before) == TaskStates.isLive(after)
                && before.getNodeId().equals(after.getNodeId())
                && before.getServiceId().equals(after.getServiceId())
                && before.getSlot() == after.getSlot()
                && before.getRevision() == after.getRevision();
    }

    /**
     * True if a task counts toward its node's load. The demand of a task that no manager had a record of is unknown, so
     * such a task does not count.
     */
    static boolean countsTowardLoad(Task task) {
        return TaskStates.occupiesNode(task) && !task.getServiceId().isEmpty();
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
        NodeLoads next = update(task.getNodeId(), load -> load.plus(demand));
        if (siblings > 0) {
            next = next.update(task.getNodeId(), load -> load.withSharedSlot(slotOf(task)));
        }
        return TaskStates.isLive(task) ? next.countLive(task, 1) : next;
    }

    /** Returns the loads without a task that was added earlier; takes the same arguments as {@link #plus}. */
    NodeLoads minus(Task task, ResourceDemand demand, int siblings) {
        NodeLoads next = update(task.getNodeId(), load -> load.minus(demand));
        if (siblings == 1) {
            next = next.update(task.getNodeId(), load -> load.withoutSharedSlot(slotOf(task)));
        }
        return TaskStates.isLive(task) ? next.countLive(task, -1) : next;
    }

    /** Returns the loads after a task's demand has changed. */
    NodeLoads replaceDemand(Task task, ResourceDemand before, ResourceDemand after) {
        return update(task.getNodeId(), load -> load.minus(before).plus(after));
    }

    private NodeLoads countLive(Task task, int delta) {
        TreePMap<String, Integer> counts = countsOf(task.getServiceId());
        int count = counts.getOrDefault(task.getNodeId(), 0) + delta;
        TreePMap<String, Integer> next =
                count == 0 ? counts.minus(task.getNodeId()) : counts.plus(task.getNodeId(), count);
        NodeLoads counted = new NodeLoads(byNode, next.isEmpty()
                ? liveByService.minus(task.getServiceId())
                : liveByService.plus(task.getServiceId(), next));
        return counted.update(task.getNodeId(), load -> load.plusLive(delta));
    }

    private TreePMap<String, Integer> countsOf(String serviceId) {
        return Objects.requireNonNullElseGet(liveByService.get(serviceId), TreePMap::<String, Integer>empty);
    }

    private NodeLoads update(String nodeId, UnaryOperator<NodeLoad> change) {
        NodeLoad next = change.apply(on(nodeId));
        return new NodeLoads(next.isEmpty() ? byNode.minus(nodeId) : byNode.plus(nodeId, next), liveByService);
    }

    private static SharedSlot slotOf(Task task) {
        return new SharedSlot(task.getServiceId(), task.getSlot());
    }
}
