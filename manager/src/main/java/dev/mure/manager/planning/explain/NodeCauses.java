package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.planning.DisruptionBudget;
import dev.mure.manager.planning.Eviction;
import dev.mure.manager.planning.MeshNodes;
import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.SlotId;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.scheduler.FailingNodes;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.MachineRange;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the problems of nodes. A node that a user drained or paused is not a problem once its evicted tasks are gone.
 */
final class NodeCauses {

    private final ClusterState state;
    private final long nowMillis;
    private final ManagerObservations managers;
    private final SlotCauses slots;

    NodeCauses(ClusterState state, long nowMillis, ManagerObservations managers, SlotCauses slots) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.managers = managers;
        this.slots = slots;
    }

    List<Cause> of(Node node) {
        List<Cause> causes = new ArrayList<>();
        // A node that is leaving the cluster is expected to be down.
        Optional<NodeUnavailability> trouble = node.hasDescription() && !node.getLeaving()
                ? NodeUnavailability.of(node).filter(found -> switch (found.kind()) {
                    case DOWN, ENGINE -> true;
                    case DRAINED, PAUSED -> false;
                })
                : Optional.empty();
        trouble.ifPresent(found -> causes.add(new Cause.ClosedNode(node, found)));
        Optional<Instant> silent = Optional.ofNullable(managers.silentSince().get(node.getId()));
        if (trouble.isEmpty()) {
            silent.ifPresent(since -> causes.add(new Cause.SilentManager(node, since)));
        }
        List<Cause.Staying> staying = node.getAvailability() == Node.Availability.DRAIN
                ? state.tasksOnNode(node.getId()).stream().filter(TaskStates::occupies).map(this::staying).toList()
                : List.of();
        if (!staying.isEmpty()) {
            causes.add(new Cause.Draining(node, staying));
        }
        if (node.getState() == NodeState.NODE_STATE_READY && MeshNodes.takesPart(node)) {
            causes.addAll(detours(node));
            causes.addAll(outdated(node));
        }
        return causes;
    }

    private List<Cause> detours(Node node) {
        return node.getDescription()
                .getNetworks()
                .getRangesList()
                .stream()
                .filter(MachineRange::getInFront)
                .<Cause>map(way -> new Cause.Detour(node, way, TaskNetworks.overlapping(state, way)))
                .toList();
    }

    private List<Cause> outdated(Node node) {
        return node.getDescription()
                .getNetworks()
                .getOutdatedNetworkIdsList()
                .stream()
                .flatMap(id -> state.object(id).stream())
                .<Cause>map(network -> new Cause.OutdatedNetwork(node, network.getName(),
                        state.tasksOnNode(node.getId())
                                .stream()
                                .filter(task -> TaskStates.occupies(task)
                                        && TaskNetworks.of(state, task).contains(network.getId()))
                                .toList()))
                .toList();
    }

    /** Returns the nodes on which the service fails repeatedly, each with its last failed task. */
    List<Cause.AvoidedNode> avoidedBy(Service service) {
        return FailingNodes.of(state, service.getId(), service.getRevision(), nowMillis)
                .stream()
                .sorted()
                .flatMap(id -> state.node(id).stream())
                .flatMap(node -> state.tasksOfService(service.getId())
                        .stream()
                        .filter(task -> task.getNodeId().equals(node.getId()) && FailingNodes.failed(task))
                        .reduce((older, newer) -> newer)
                        .map(failed -> new Cause.AvoidedNode(node, service, failed))
                        .stream())
                .toList();
    }

    private Cause.Staying staying(Task task) {
        if (EffectiveTaskState.lost(state, task)) {
            return new Cause.Staying(task, "its node is down", Optional.empty());
        }
        if (!TaskStates.wanted(task)) {
            return new Cause.Staying(task, "is stopping", Optional.empty());
        }
        if (Eviction.finishesFirst(state, task)) {
            return new Cause.Staying(task, "is a running job: the drain waits for it to finish", Optional.empty());
        }
        Slot slot = Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
        Optional<Task> successor = slot.others(task).stream().filter(other -> EffectiveTaskState.holds(state, other)).findFirst();
        Optional<Cause> behind = successor.flatMap(_ -> slots.of(slot));
        if (behind.isPresent()) {
            return new Cause.Staying(task, "the task that is to take its place does not run", behind);
        }
        boolean prepares = successor
                .filter(next -> TaskStates.before(next.getStatus().getState(), TaskState.TASK_STATE_READY)
                        || next.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .isPresent();
        return prepares
                ? new Cause.Staying(task, "the task that is to take its place is being started", Optional.empty())
                : state.service(task.getServiceId())
                        .map(service -> notYet(service, task))
                        .orElseGet(() -> new Cause.Staying(task, "is stopping", Optional.empty()));
    }

    private Cause.Staying notYet(Service service, Task task) {
        List<Slot> all = Slot.existingOf(state, service.getId());
        boolean moved = state.rollout(service.getId()).filter(RolloutStates::underWay).isPresent()
                && !new CurrentSpec(state, service).clean(task);
        if (moved) {
            return new Cause.Staying(task, "the update that is under way moves it", Optional.empty());
        }
        if (new DisruptionBudget(state, service, all, nowMillis).left() > 0) {
            return new Cause.Staying(task, "waits for its turn", Optional.empty());
        }
        Optional<Slot> out = all.stream()
                .filter(slot -> slot.tasks()
                        .stream()
                        .noneMatch(one -> EffectiveTaskState.runs(state, one) && TaskStates.wanted(one)))
                .findFirst();
        return new Cause.Staying(task,
                (service.hasMaxUnavailable() ? "max-unavailable" : "update-parallelism")
                        + " allows no further task of its service to stop"
                        + out.map(slot -> " while " + SlotName.of(state, slot.tasks().getLast()) + " does not run")
                                .orElse(""),
                out.flatMap(slots::of));
    }
}
