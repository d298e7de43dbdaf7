package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.node.NodeSelector;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.storage.location.ExclusiveReplicas;
import dev.mure.manager.planning.storage.location.MountedData;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Decides who applies a global service's placement. The nodes that a release adds or excludes belong to its rollout, so
 * that a bad release fails first. All other differences follow from changes of nodes, and belong to the global planner.
 * An instance serves one snapshot of the state.
 */
public final class GlobalPlacement {

    private final ClusterState state;
    private final Service service;
    private final Revision current;
    private final NodeSelector selector;
    private final CurrentSpec target;
    private final boolean rollingOut;
    /** The release whose placement an update widens; empty if it adds no nodes in turn. */
    private final Optional<Revision> baseline;
    private final Map<Long, NodeSelector> selectors = new HashMap<>();

    public GlobalPlacement(ClusterState state, Service service) {
        this.state = state;
        this.service = service;
        this.current = state.currentRevision(service).orElseGet(Revision::getDefaultInstance);
        this.selector = NodeSelector.of(current);
        this.target = new CurrentSpec(state, service);
        Optional<Rollout> rollout =
                state.rollout(service.getId()).filter(found -> found.getToRevision() == service.getRevision());
        this.rollingOut = service.hasGlobal() && !service.hasJob()
                && rollout.map(RolloutStates::isUnfinished).orElse(!current.getStable()) && !hasOneWriter();
        // A rollback refills its nodes at once.
        this.baseline = rollingOut && !current.getStable() && rollout.filter(RolloutStates::isRollback).isEmpty()
                ? new RollbackTargets(state, service).automaticTarget()
                : Optional.empty();
    }

    /** The next node could not start before the excluded one has stopped. */
    private boolean hasOneWriter() {
        return ExclusiveReplicas.commonMounts(state, service, current).stream()
                .anyMatch(mount -> MountedData.isSameOnAllNodes(state, service, mount));
    }

    /** True if the current revision is not meant for the node that the slot is pinned to. */
    public boolean excludes(Slot slot) {
        return nodeOf(slot).filter(node -> !selector.mayKeepSlot(node)).isPresent();
    }

    /** True if the slot serves, and only the release that is being rolled out excludes its node. */
    public boolean isLeftToRollout(Slot slot) {
        return rollingOut && excludes(slot)
                && slot.desiredTasks().stream()
                        .anyMatch(task -> TaskStates.isAvailable(task) && EffectiveTaskState.fillsSlot(state, task))
                && slot.desiredTasks().stream().allMatch(task -> !target.isUpToDate(task)
                        && selectorOf(task.getRevision()).mayKeepSlot(nodeOf(slot).orElseThrow()));
    }

    /** True if the current revision excludes a node with a live task. */
    boolean excludesUsedNode() {
        return service.hasGlobal() && state.liveTasksByNode(service.getId()).keySet().stream()
                .flatMap(id -> state.node(id).stream()).anyMatch(node -> !selector.mayKeepSlot(node));
    }

    /** True if a node without a slot gets one without waiting for a rollout. */
    public boolean addsAtOnce(Node node) {
        return selector.mayGetSlot(node) && !isNewInRelease(node);
    }

    /** Returns the nodes that the rollout has yet to give a slot. */
    List<Node> nodesToAdd() {
        List<Node> added = baseline.isEmpty()
                ? List.of()
                : state.nodes().stream().filter(node -> selector.mayGetSlot(node) && isNewInRelease(node)).toList();
        if (added.isEmpty()) {
            return added;
        }
        Set<String> used = Slot.existingOf(state, service.getId()).stream()
                .map(slot -> slot.tasks().getLast().getOnlyNodeId()).collect(Collectors.toSet());
        return added.stream().filter(node -> !used.contains(node.getId())).toList();
    }

    /** Returns the revision that an update which only adds nodes starts from; 0 if there is none. */
    long baselineRevision() {
        return baseline.map(Revision::getNumber).orElse(0L);
    }

    private boolean isNewInRelease(Node node) {
        return baseline.map(old -> selectors.computeIfAbsent(old.getNumber(), _ -> NodeSelector.of(old)))
                .flatMap(old -> old.check(node)).isPresent();
    }

    /** Returns the revision for a slot that is added at once. As in a scale-up, it bypasses no stage. */
    public long revisionOfNewSlot(Node node) {
        long revision = rollingOut ? StageScaling.revisionOfNewSlots(state, service) : service.getRevision();
        return selectorOf(revision).check(node).isEmpty() ? revision : service.getRevision();
    }

    /** Builds the first task of a new slot on each node. */
    public List<Task> firstTasks(IdSource ids, List<Node> nodes, ToLongFunction<Node> revision) {
        if (nodes.isEmpty()) {
            return List.of();
        }
        BitSet used = new BitSet();
        Slot.allOf(state, service.getId()).forEach(slot -> used.set(slot.number()));
        state.rollout(service.getId()).filter(RolloutStates::isUnfinished).stream()
                .flatMap(rollout -> rollout.getSlotsList().stream())
                .filter(SlotProgress::getExcluded).forEach(progress -> used.set(progress.getSlot()));
        StartGate gate = new StartGate(state);
        List<Task> tasks = new ArrayList<>();
        for (Node node : nodes) {
            Optional<Task> stopping = stoppingTask(node);
            SlotId slot =
                    new SlotId(service.getId(), stopping.map(Task::getSlot).orElseGet(() -> used.nextClearBit(1)));
            used.set(slot.number());
            tasks.add(NewTask.firstInSlot(state, ids, slot, service, gate).setRevision(revision.applyAsLong(node))
                    .setOnlyNodeId(node.getId()).setScheduledRun(target.scheduledRun()).build());
        }
        return List.copyOf(tasks);
    }

    /**
     * Returns the service's task that is still stopping on the node, for example after a drain was reverted. The next
     * task must wait for it to terminate.
     */
    private Optional<Task> stoppingTask(Node node) {
        return state.tasksOnNode(node.getId()).stream()
                .filter(task -> task.getServiceId().equals(service.getId())
                        && task.getOnlyNodeId().equals(node.getId()) && TaskStates.occupiesNode(task))
                .reduce((older, newer) -> newer);
    }

    private NodeSelector selectorOf(long revision) {
        return selectors.computeIfAbsent(revision,
                _ -> state.revision(service.getId(), revision).map(NodeSelector::of).orElse(selector));
    }

    private Optional<Node> nodeOf(Slot slot) {
        return state.node(slot.tasks().getLast().getOnlyNodeId());
    }
}
