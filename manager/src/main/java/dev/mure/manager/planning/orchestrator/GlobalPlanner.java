package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.NewTask;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.SlotId;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.Constraints;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Placement;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Keeps one slot of a global service on each node that may have it. A slot belongs to its node; it is only
 * made and removed here, what runs in it is the business of rollout and restart, so a node event never moves a task past the limits
 * of an update. Where a node is down its slot stays: nothing could take its place.
 */
public final class GlobalPlanner implements Planner {

    private final IdSource ids;
    private final int mostAtOnce;

    GlobalPlanner(IdSource ids, int mostAtOnce) {
        this.ids = ids;
        this.mostAtOnce = mostAtOnce;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        List<Service> services = changed.nodes().isEmpty() ? changed.servicesIn(state) : List.copyOf(state.services());
        for (Service service : services) {
            if (!service.getRemoved() && service.hasGlobal()) {
                reconcile(state, service, plan);
            }
        }
        return plan.build();
    }

    private void reconcile(ClusterState state, Service service, Plan.Draft plan) {
        Placement placement = state.currentRevision(service)
                .map(Revision::getTask)
                .map(spec -> spec.getPlacement())
                .orElseGet(Placement::getDefaultInstance);
        Map<String, Slot> byNode = new TreeMap<>();
        List<Slot> slots = Slot.existingOf(state, service.getId());
        slots.forEach(slot -> byNode.putIfAbsent(slot.tasks().getLast().getOnlyNodeId(), slot));
        List<Slot> surplus = slots.stream().filter(slot -> {
            String nodeId = slot.tasks().getLast().getOnlyNodeId();
            return !slot.equals(byNode.get(nodeId))
                    || (state.node(nodeId).filter(node -> mayKeep(placement, node)).isEmpty()
                            && !isRemembered(service, slot));
        }).toList();
        List<Node> without = state.nodes().stream()
                .filter(node -> !byNode.containsKey(node.getId()) && mayGet(placement, node))
                .toList();
        surplus.stream().limit(mostAtOnce).forEach(plan::remove);
        fill(state, service, without.stream().limit(mostAtOnce).toList(), plan);
        if (Math.max(surplus.size(), without.size()) > mostAtOnce) {
            plan.goOn(TimerKey.service(service.getId()));
        }
    }

    private void fill(ClusterState state, Service service, List<Node> nodes, Plan.Draft plan) {
        Set<Integer> taken = Slot.allOf(state, service.getId()).stream().map(Slot::number).collect(Collectors.toSet());
        int number = 1;
        for (Node node : nodes) {
            Optional<Task> leaving = leaving(state, service, node);
            if (leaving.isPresent()) {
                plan.create(NewTask.heldBack(ids, new SlotId(service.getId(), leaving.get().getSlot()),
                        service.getRevision(), leaving).build());
                continue;
            }
            while (!taken.add(number)) {
                number++;
            }
            plan.create(NewTask.first(ids, new SlotId(service.getId(), number), service)
                    .setOnlyNodeId(node.getId())
                    .build());
        }
    }

    /** The node was to be emptied until now, say: the next task waits for the end of this one. */
    private static Optional<Task> leaving(ClusterState state, Service service, Node node) {
        return state.tasksOnNode(node.getId())
                .stream()
                .filter(task -> task.getServiceId().equals(service.getId())
                        && task.getOnlyNodeId().equals(node.getId()) && TaskStates.occupies(task))
                .reduce((older, newer) -> newer);
    }

    /** A job that has done its work on a node does it there again only when it is run anew. */
    private static boolean isRemembered(Service service, Slot slot) {
        return service.hasJob() && slot.wanted().isEmpty()
                && slot.tasks().stream().anyMatch(task -> task.getRevision() == service.getRevision());
    }

    /** Whether it gets a slot anywhere. */
    public static boolean hasNodes(ClusterState state, Service service) {
        return state.currentRevision(service).map(revision -> revision.getTask().getPlacement())
                .filter(placement -> state.nodes().stream().anyMatch(node -> mayGet(placement, node))).isPresent();
    }

    private static boolean mayKeep(Placement placement, Node node) {
        return node.getAvailability() != Node.Availability.DRAIN && Constraints.met(placement, node);
    }

    private static boolean mayGet(Placement placement, Node node) {
        return node.getState() == NodeState.NODE_STATE_READY && node.hasDescription()
                && node.getAvailability() == Node.Availability.ACTIVE && Constraints.met(placement, node);
    }
}
