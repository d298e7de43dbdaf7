package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.planning.DisruptionBudget;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.Eviction;
import dev.mure.manager.planning.MeshNodes;
import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.RefusedAgents;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.SlotId;
import dev.mure.manager.planning.scheduler.FailingNodes;
import dev.mure.manager.planning.storage.MoveFence;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.MachineRange;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RefusedAgent;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMove;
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
    private final SlotCauses slotCauses;

    NodeCauses(ClusterState state, long nowMillis, ManagerObservations managers, SlotCauses slotCauses) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.managers = managers;
        this.slotCauses = slotCauses;
    }

    List<Cause> of(Node node) {
        List<Cause> causes = new ArrayList<>();
        // A node that is leaving the cluster is expected to be down.
        Optional<NodeUnavailability> unavailability = node.hasDescription() && !node.getLeaving()
                ? NodeUnavailability.of(node).filter(reason -> switch (reason.kind()) {
                    case DOWN, ENGINE -> true;
                    // Lost history is reported once, for the cluster.
                    case DRAINED, PAUSED, HELD -> false;
                })
                : Optional.empty();
        List<RefusedAgent> refused = RefusedAgents.calling(node, nowMillis);
        if (!refused.isEmpty()) {
            causes.add(new Cause.ClonedNode(node, refused));
        }
        unavailability.ifPresent(reason -> causes.add(new Cause.UnavailableNode(node, reason)));
        Optional<Instant> unreachableSince = Optional.ofNullable(managers.unreachableSince().get(node.getId()));
        if (unavailability.isEmpty() && !isDivergedManager(node)) {
            unreachableSince.ifPresent(since -> causes.add(managers.stalled().contains(node.getId())
                    ? new Cause.StalledManager(node, since)
                    : new Cause.UnreachableManager(node, since)));
        }
        List<Cause.RemainingTask> remaining = node.getAvailability() == Node.Availability.DRAIN
                ? state.tasksOnNode(node.getId()).stream().filter(TaskStates::occupiesNode).map(this::explainRemaining)
                        .toList()
                : List.of();
        if (!remaining.isEmpty()) {
            causes.add(new Cause.Draining(node, remaining));
        }
        if (node.getState() == NodeState.NODE_STATE_READY && MeshNodes.isMember(node)) {
            causes.addAll(conflictingRoutes(node));
            causes.addAll(outdatedNetworks(node));
        }
        return causes;
    }

    private boolean isDivergedManager(Node node) {
        return managers.histories().conflicting().stream()
                .anyMatch(peer -> peer.getRaftPeerId().equals(node.getManager().getRaftPeerId())
                        && !History.hasAccepted(managers.histories().own(), peer));
    }

    private List<Cause> conflictingRoutes(Node node) {
        return node.getDescription()
                .getNetworks()
                .getRangesList()
                .stream()
                .filter(MachineRange::getInFront)
                .<Cause>map(route -> new Cause.ConflictingRoute(node, route, TaskNetworks.overlapping(state, route)))
                .toList();
    }

    private List<Cause> outdatedNetworks(Node node) {
        return node.getDescription()
                .getNetworks()
                .getOutdatedNetworkIdsList()
                .stream()
                .flatMap(id -> state.object(id).stream())
                .<Cause>map(network -> new Cause.OutdatedNetwork(node, network.getName(),
                        state.tasksOnNode(node.getId())
                                .stream()
                                .filter(task -> TaskStates.occupiesNode(task)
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
                        .filter(task -> task.getNodeId().equals(node.getId()) && TaskStates.hasFailed(task))
                        .reduce((older, newer) -> newer)
                        .map(failed -> new Cause.AvoidedNode(node, service, failed))
                        .stream())
                .toList();
    }

    private Cause.RemainingTask explainRemaining(Task task) {
        if (EffectiveTaskState.isLost(state, task)) {
            return new Cause.RemainingTask(task, "its node is down", Optional.empty());
        }
        if (!TaskStates.isDesired(task)) {
            return new Cause.RemainingTask(task, "is stopping", Optional.empty());
        }
        Optional<VolumeMove> move = new MoveFence(state).moveOf(task);
        if (move.isPresent()) {
            return new Cause.RemainingTask(task, "leaves with its data", Optional.of(new Cause.Moving(move.get())));
        }
        if (Eviction.isDeferredForJob(state, task)) {
            return new Cause.RemainingTask(task, "is a running job: the drain waits for it to finish",
                    Optional.empty());
        }
        Slot slot = Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
        Optional<Task> successor =
                slot.otherTasks(task).stream().filter(other -> EffectiveTaskState.holdsSlot(state, other)).findFirst();
        Optional<Cause> blockedBy = successor.flatMap(_ -> slotCauses.of(slot));
        if (blockedBy.isPresent()) {
            return new Cause.RemainingTask(task, "its replacement task is not running", blockedBy);
        }
        boolean successorStarting = successor
                .filter(next -> TaskStates.isBefore(next.getStatus().getState(), TaskState.TASK_STATE_READY)
                        || next.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .isPresent();
        return successorStarting
                ? new Cause.RemainingTask(task, "its replacement task is starting", Optional.empty())
                : state.service(task.getServiceId())
                        .map(service -> explainDelayedEviction(service, task))
                        .orElseGet(() -> new Cause.RemainingTask(task, "is stopping", Optional.empty()));
    }

    private Cause.RemainingTask explainDelayedEviction(Service service, Task task) {
        List<Slot> allSlots = Slot.existingOf(state, service.getId());
        boolean movedByRollout = state.rollout(service.getId()).filter(RolloutStates::isInProgress).isPresent()
                && !new CurrentSpec(state, service).isUpToDate(task);
        if (movedByRollout) {
            return new Cause.RemainingTask(task, "the update in progress moves it", Optional.empty());
        }
        if (new DisruptionBudget(state, service, allSlots, nowMillis).remaining() > 0) {
            return new Cause.RemainingTask(task, "is queued", Optional.empty());
        }
        Optional<Slot> unavailableSlot = allSlots.stream()
                .filter(slot -> slot.tasks()
                        .stream()
                        .noneMatch(other -> EffectiveTaskState.isRunning(state, other) && TaskStates.isDesired(other)))
                .findFirst();
        return new Cause.RemainingTask(task,
                (service.hasMaxUnavailable() ? "max-unavailable" : "update-parallelism")
                        + " allows no further task of its service to stop"
                        + unavailableSlot
                                .map(slot -> " while " + SlotName.of(state, slot.tasks().getLast()) + " does not run")
                                .orElse(""),
                unavailableSlot.flatMap(slotCauses::of));
    }
}
