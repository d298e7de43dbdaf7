package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.planning.scheduler.NodeGroups.GroupCounts;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.storage.DataWaitReason;
import dev.mure.manager.planning.storage.location.BindLocator;
import dev.mure.manager.planning.storage.location.DataClaim;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.DataNodes;
import dev.mure.manager.planning.storage.location.ExclusiveReplicas;
import dev.mure.manager.planning.storage.location.ServiceFence;
import dev.mure.manager.planning.storage.location.VolumeTakeovers;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.FailureKind;
import dev.mure.v1.GenericResource;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Node;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Picks the best of the nodes that can accept a task. The criteria are, in order:
 * <ol>
 * <li>the node's disks work;</li>
 * <li>the node has the data of the task's bind mounts ({@link BindLocator});</li>
 * <li>the service does not fail repeatedly on the node;</li>
 * <li>the node fits all services that share volumes with the task ({@link VolumeGroups});</li>
 * <li>the fewest infrastructure failures of the task's slot;</li>
 * <li>the node has the sources of the task's bind mounts;</li>
 * <li>no task awaits the node's capacity ({@link CapacityHolds});</li>
 * <li>the spread group with the fewest tasks of the service;</li>
 * <li>the fewest tasks of the service;</li>
 * <li>the fewest tasks overall;</li>
 * <li>the predecessor's node;</li>
 * <li>the lowest node id.</li>
 * </ol>
 *
 * <p>The predecessor is about to stop and is not counted, nor is any other task of the service whose replacement is
 * placed. Tasks placed in the same round count immediately, so that a batch is spread.
 */
final class NodeRanking {

    private final ClusterState state;
    private final long nowMillis;
    private final UnschedulableReasons unschedulableReasons;
    private final Map<TaskClass, Set<String>> failingNodes = new HashMap<>();
    private final List<Candidate> candidates = new ArrayList<>();
    private final Map<String, Candidate> byNode = new HashMap<>();
    private final Map<String, int[]> serviceTaskCounts = new HashMap<>();
    private final Map<String, OutgoingTasks> outgoingByService = new HashMap<>();
    private final Map<TaskClass, TaskRequirements> requirements = new HashMap<>();
    private final Map<TaskClass, NodeGroups> groups = new HashMap<>();
    /**
     * Caches the nodes that could accept such tasks if they were empty, so that thousands of tasks do not each check
     * every node.
     */
    private final Map<TaskClass, List<Candidate>> suitable = new HashMap<>();
    /** Caches whether any node could accept such tasks at the start of the round. */
    private final Map<TaskClass, Boolean> placeableAtStart = new HashMap<>();
    /**
     * The task classes for which no node was found. Capacity only decreases during a round, so they need no further
     * attempt.
     */
    private final Set<TaskClass> unplaceable = new HashSet<>();
    private final Map<TaskClass, String> reasons = new HashMap<>();
    private final DataLocator data;
    private final BindLocator binds;
    private final ServiceFence fence;
    private final ExclusiveReplicas replicas;
    private final VolumeGroups volumeGroups;
    private final CapacityHolds capacityHolds;
    /**
     * The last computed class of each task that data ties to nodes, by task id. Recomputing could give another result,
     * because data that other tasks of the service have claimed is no longer unused.
     */
    private final Map<String, TaskClass> dataBoundClasses = new HashMap<>();
    /** The resources that a task takes over, by task id and node id. Contains only tasks that take over any. */
    private final Map<String, Map<String, ResourceDemand>> takenOverByTask = new HashMap<>();

    NodeRanking(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.unschedulableReasons = new UnschedulableReasons(state);
        this.data = new DataLocator(state);
        this.binds = new BindLocator(state);
        this.fence = new ServiceFence(state);
        this.replicas = new ExclusiveReplicas(state);
        for (Node node : ClusterCapacity.candidates(state)) {
            Candidate candidate = new Candidate(candidates.size(), NodeCapacity.of(state, node));
            candidates.add(candidate);
            byNode.put(node.getId(), candidate);
        }
        List<NodeCapacity> capacities = candidates.stream().map(candidate -> candidate.capacity).toList();
        capacityHolds = new CapacityHolds(state, data, binds, capacities);
        volumeGroups = new VolumeGroups(state, data, capacities);
    }

    /** Returns the queue in the order in which its tasks must be placed. */
    List<Task> inPlacementOrder(List<Task> queue) {
        return volumeGroups.together(queue);
    }

    /** True if placing the task may succeed. Must be called before any task is placed. */
    boolean mayPlace(Task task) {
        TaskClass taskClass = classify(task);
        return placeableAtStart.computeIfAbsent(taskClass, _ -> fitsAnywhere(task, taskClass))
                || !takenOver(task).isEmpty();
    }

    private boolean fitsAnywhere(Task task, TaskClass taskClass) {
        TaskRequirements required = requirementsOf(taskClass, task);
        return suitableNodes(task, taskClass, required).stream()
                .anyMatch(candidate -> candidate.capacity.hasCapacity(required, ResourceDemand.NONE));
    }

    /**
     * The placement of a task.
     *
     * @param addresses the task's addresses in its networks on that node
     * @param resources the generic resources assigned to the task
     */
    record NodeAssignment(String nodeId, List<NetworkAddress> addresses, List<GenericResource> resources) {}

    /** Places the task on the best node and reserves capacity there; empty if no node fits. */
    Optional<NodeAssignment> place(Task task) {
        if (replicas.waitOf(task).isPresent()) {
            return Optional.empty();
        }
        TaskClass taskClass = classify(task);
        Map<String, ResourceDemand> takenOver = takenOver(task);
        if ((takenOver.isEmpty() && unplaceable.contains(taskClass))
                || findInPlaceBlocker(task, taskClass, takenOver).isPresent()) {
            return Optional.empty();
        }
        Optional<Candidate> best = findBest(task, taskClass, takenOver);
        if (best.isEmpty() && takenOver.isEmpty() && !replicas.restricts(task)) {
            unplaceable.add(taskClass);
        }
        return best.map(match -> assign(match, task, requirementsOf(taskClass, task), takenOver));
    }

    /** Returns the node on which {@link #place} would put the task, without reserving anything. */
    Optional<Node> bestNode(Task task) {
        return findBest(task, classify(task), capacityHolds.takenOverBy(task)).map(best -> best.capacity.node());
    }

    /** Returns the blocker that applies if the task is to run alongside its predecessor. */
    Optional<InPlaceUpdates.Blocker> findStartFirstBlocker(Task task) {
        return findInPlaceBlocker(task, classify(task), Map.of());
    }

    /** Returns a blocker if only the slot's own tasks keep the task from its data, and the next best node has none. */
    private Optional<InPlaceUpdates.Blocker> findInPlaceBlocker(Task task, TaskClass taskClass,
            Map<String, ResourceDemand> takenOver) {
        if (binds.dataPaths(task).isEmpty()) {
            return Optional.empty();
        }
        TaskRequirements required = requirementsOf(taskClass, task);
        List<Task> others = state.tasksOfSlot(task.getServiceId(), task.getSlot()).stream()
                .filter(TaskStates::occupiesNode).toList();
        for (Task old : others) {
            Candidate own = byNode.get(old.getNodeId());
            if (own == null || own.hasDiskFault || !suitableNodes(task, taskClass, required).contains(own)
                    || own.capacity.hasCapacity(required, takenOver(takenOver, own))) {
                continue;
            }
            List<Task> inTheWay = others.stream().filter(other -> other.getNodeId().equals(own.nodeId())).toList();
            NodeCapacity freed = own.capacity.copy();
            inTheWay.forEach(other -> freed.exclude(state.demandOf(other)));
            Optional<String> next = findBest(task, taskClass, takenOver).map(Candidate::nodeId);
            Optional<String> path = binds.findContentLeftBehind(task, old, next)
                    .or(() -> data.bindingDirectories(task).keySet().stream().filter(_ -> next.isEmpty()).findFirst());
            if (path.isPresent() && freed.hasCapacity(required, ResourceDemand.NONE)) {
                return Optional
                        .of(new InPlaceUpdates.Blocker(own.capacity.node(), ExpandedSpec.expand(state, old, path.get()),
                                !inTheWay.stream().allMatch(TaskStates::isDesired)));
            }
        }
        return Optional.empty();
    }

    /** The reason why a task stays pending. */
    record Refusal(Code code, String error) {}

    /** Explains why {@link #place} found no node for the task. Must be called after all other tasks are placed. */
    Refusal explainUnschedulable(Task task) {
        Optional<String> wait = replicas.waitOf(task).map(replicas::describe);
        if (wait.isPresent()) {
            return new Refusal(Code.EXCLUSIVE_MOUNT_IN_USE, wait.get());
        }
        TaskClass taskClass = Optional.ofNullable(dataBoundClasses.get(task.getId())).orElseGet(() -> classify(task));
        Map<String, ResourceDemand> takenOver = takenOverByTask.getOrDefault(task.getId(), Map.of());
        Optional<InPlaceUpdates.Blocker> blocker = findInPlaceBlocker(task, taskClass, takenOver);
        if (blocker.isPresent()) {
            return new Refusal(blocker.get().stopping() ? Code.WAITING_FOR_DATA : Code.OLD_TASK_USES_CAPACITY,
                    blocker.get().describe());
        }
        String reason = takenOver.isEmpty() && !replicas.restricts(task)
                ? reasons.computeIfAbsent(taskClass, key -> reason(task, taskClass, takenOver))
                : reason(task, taskClass, takenOver);
        Optional<Node> awaited = awaitedNode(task, taskClass.data);
        if (taskClass.data.required().isPresent() && awaited.isEmpty()) {
            return new Refusal(Code.WAITING_FOR_DATA, new DataWaitReason(state, data).describe(task, reason));
        }
        return awaited
                .map(node -> new Refusal(Code.WAITING_FOR_DATA,
                        "waiting for " + node.getName() + ", which has the data of its bind mounts: " + reason))
                .orElse(new Refusal(Code.NO_SUITABLE_NODE, reason));
    }

    /** Returns the node for which the task waits a while, although its data allows others. */
    private Optional<Node> awaitedNode(Task task, DataNodes allowed) {
        return binds.awaitedNode(task, nowMillis).map(BindLocator.AwaitedNode::node)
                .filter(node -> allowed.allows(node.getId()) && !allowed.isOnly(node.getId()));
    }

    private TaskClass classify(Task task) {
        DataNodes nodes = data.allowedNodes(task, node -> Optional.ofNullable(byNode.get(node))
                .map(match -> serviceTaskCounts.computeIfAbsent(task.getServiceId(), this::countByNode)[match.position])
                .orElse(0));
        String onlyNodeId = ImportPhases.pinnedNodeId(state, task);
        if (onlyNodeId.isEmpty()) {
            onlyNodeId = awaitedNode(task, nodes).map(Node::getId).orElse("");
        }
        TaskClass taskClass =
                new TaskClass(task.getServiceId(), task.getRevision(), onlyNodeId, nodes,
                        TaskRequirements.predecessorNodeOf(state, task), capacityHolds.homeNodeId(task),
                        fence.placementClaims(task));
        if (nodes.required().isPresent()) {
            dataBoundClasses.put(task.getId(), taskClass);
        }
        return taskClass;
    }

    private Optional<Candidate> findBest(Task task, TaskClass taskClass, Map<String, ResourceDemand> takenOver) {
        TaskRequirements required = requirementsOf(taskClass, task);
        int[] serviceTasks = serviceTaskCounts.computeIfAbsent(task.getServiceId(), this::countByNode);
        Optional<Task> predecessor = state.task(task.getPredecessorId());
        int predecessorPosition =
                predecessor.map(old -> byNode.get(old.getNodeId())).map(match -> match.position).orElse(-1);
        int[] outgoing = outgoingOf(task).countWith(predecessor);
        int[] staying = new int[serviceTasks.length];
        Arrays.setAll(staying, position -> serviceTasks[position] - outgoing[position]);
        Map<String, Integer> failures = failuresByNode(task);
        Set<String> fitGroup = volumeGroups.preferredNodes(task);
        Set<String> avoided = failingNodes.computeIfAbsent(taskClass.withoutLocation(),
                key -> FailingNodes.of(state, taskClass.serviceId(), taskClass.revision(), nowMillis));
        GroupCounts groupCounts =
                groups.computeIfAbsent(taskClass.withoutLocation(), key -> groups(task)).count(staying);
        BindLocator.Rating rating = binds.rate(task, () -> Arrays.stream(serviceTasks).sum());
        String donorNodeId =
                VolumeTakeovers.donorOf(state, task.getServiceId(), task.getSlot()).map(Task::getNodeId).orElse("");
        Optional<Ranked> best = Optional.empty();
        for (Candidate candidate : suitableNodes(task, taskClass, required)) {
            boolean isPredecessorNode = candidate.position == predecessorPosition;
            int otherTasks = staying[candidate.position];
            Ranked next = new Ranked(candidate, rating.of(candidate.nodeId(), otherTasks),
                    avoided.contains(candidate.nodeId()), fitGroup.contains(candidate.nodeId()),
                    candidate.nodeId().equals(donorNodeId),
                    failures.getOrDefault(candidate.nodeId(), 0), candidate.capacity.isAwaited(required.demand()),
                    groupCounts,
                    otherTasks, candidate.liveTasks - outgoing[candidate.position], isPredecessorNode);
            // The rank comes first, because it rules out most nodes, and checking addresses visits a node's tasks.
            if ((best.isEmpty() || next.isBetterThan(best.get())) && !replicas.isTaken(task, candidate.nodeId())
                    && candidate.capacity.hasCapacity(required, takenOver(takenOver, candidate))) {
                best = Optional.of(next);
            }
        }
        return best.map(Ranked::candidate);
    }

    private NodeGroups groups(Task task) {
        return NodeGroups.of(state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> revision.getTask().getPlacement().getPreferencesList())
                .orElse(List.of()), candidates.stream().map(candidate -> candidate.capacity.node()).toList());
    }

    private List<Candidate> suitableNodes(Task task, TaskClass taskClass, TaskRequirements required) {
        return suitable.computeIfAbsent(taskClass, _ -> allowedNodes(taskClass).stream()
                .filter(candidate -> dataFailure(task, taskClass, candidate).isEmpty()
                        && candidate.capacity.isSuitable(required))
                .toList());
    }

    private Optional<PlacementFailure> dataFailure(Task task, TaskClass taskClass, Candidate candidate) {
        if (!taskClass.data.allows(candidate.nodeId())) {
            return Optional.of(taskClass.data.excluded().getOrDefault(candidate.nodeId(), PlacementFailure.VOLUME));
        }
        return taskClass.claims.isEmpty()
                ? Optional.empty()
                : fence.blockerOn(candidate.nodeId(), task).map(_ -> PlacementFailure.DATA_IN_USE);
    }

    private NodeAssignment assign(Candidate candidate, Task task, TaskRequirements requirements,
            Map<String, ResourceDemand> takenOver) {
        List<NetworkAddress> addresses = candidate.capacity.reserve(requirements, takenOver(takenOver, candidate));
        unschedulableReasons.recordPlacement(task, candidate.nodeId());
        data.recordPlacement(task, candidate.nodeId());
        binds.recordPlacement(task, candidate.nodeId());
        replicas.recordPlacement(task, candidate.nodeId());
        candidate.liveTasks++;
        outgoingOf(task).addPredecessorOf(task);
        serviceTaskCounts.computeIfAbsent(task.getServiceId(), this::countByNode)[candidate.position]++;
        volumeGroups.recordPlacement(task, candidate.nodeId());
        reasons.clear();
        return new NodeAssignment(candidate.nodeId(), addresses,
                candidate.capacity.assignGenericResources(task, requirements));
    }

    private String reason(Task task, TaskClass taskClass, Map<String, ResourceDemand> takenOver) {
        return UnschedulableReasons.noSuitableNode(rejectedNodes(task, taskClass, takenOver));
    }

    /** Returns the nodes that reject the task, sorted by id. Must be called after placement has finished. */
    List<RejectedNode> rejectedNodes(Task task) {
        return rejectedNodes(task, classify(task), takenOver(task));
    }

    private List<RejectedNode> rejectedNodes(Task task, TaskClass taskClass, Map<String, ResourceDemand> takenOver) {
        TaskRequirements requirements = requirementsOf(taskClass, task);
        List<RejectedNode> rejectedNodes = new ArrayList<>();
        for (Candidate candidate : allowedNodes(taskClass)) {
            ResourceDemand inherited = takenOver(takenOver, candidate);
            candidate.capacity.findFailure(requirements, inherited)
                    .or(() -> dataFailure(task, taskClass, candidate))
                    .or(() -> PlacementFailure.SECOND_WRITER.unless(!replicas.isTaken(task, candidate.nodeId())))
                    .ifPresent(match -> rejectedNodes
                            .add(unschedulableReasons.describe(candidate.capacity, match, requirements, inherited)));
        }
        return rejectedNodes;
    }

    /**
     * Returns the nodes to consider. Pinned tasks, of which a global service has one per node, and tasks tied to data
     * avoid scanning all nodes.
     */
    private List<Candidate> allowedNodes(TaskClass taskClass) {
        if (taskClass.onlyNodeId.isEmpty() && taskClass.data.required().isEmpty()) {
            return Collections.unmodifiableList(candidates);
        }
        return taskClass.data.required()
                .filter(_ -> taskClass.onlyNodeId.isEmpty())
                .orElseGet(() -> new TreeSet<>(Set.of(taskClass.onlyNodeId)))
                .stream()
                .flatMap(node -> Optional.ofNullable(byNode.get(node)).stream())
                .toList();
    }

    private Map<String, ResourceDemand> takenOver(Task task) {
        Map<String, ResourceDemand> takenOver = capacityHolds.takenOverBy(task);
        if (!takenOver.isEmpty()) {
            takenOverByTask.put(task.getId(), takenOver);
        }
        return takenOver;
    }

    private TaskRequirements requirementsOf(TaskClass taskClass, Task task) {
        return requirements.computeIfAbsent(taskClass.withoutData(),
                key -> TaskRequirements.of(state, task).withHomeNode(key.homeNodeId));
    }

    private OutgoingTasks outgoingOf(Task task) {
        return outgoingByService.computeIfAbsent(task.getServiceId(), OutgoingTasks::new);
    }

    private int[] countByNode(String serviceId) {
        int[] counts = new int[candidates.size()];
        state.liveTasksByNode(serviceId).forEach((nodeId, count) -> {
            Candidate candidate = byNode.get(nodeId);
            if (candidate != null) {
                counts[candidate.position] = count;
            }
        });
        return counts;
    }

    /**
     * Counts the infrastructure failures of the slot on this revision, by node. These are failures that neither the
     * image nor the spec caused.
     */
    private Map<String, Integer> failuresByNode(Task task) {
        Map<String, Integer> failures = new HashMap<>();
        for (Task other : state.tasksOfSlot(task.getServiceId(), task.getSlot())) {
            if (other.getRevision() == task.getRevision()
                    && other.getStatus().getFailure() == FailureKind.FAILURE_KIND_INFRASTRUCTURE) {
                failures.merge(other.getNodeId(), 1, Integer::sum);
            }
        }
        return failures;
    }

    private static ResourceDemand takenOver(Map<String, ResourceDemand> takenOver, Candidate candidate) {
        return takenOver.isEmpty()
                ? ResourceDemand.NONE
                : takenOver.getOrDefault(candidate.nodeId(), ResourceDemand.NONE);
    }

    /**
     * An equivalence class of tasks that differ only in their slot. A node that rejects one of them rejects all, unless
     * a task takes over resources there.
     */
    private record TaskClass(String serviceId, long revision, String onlyNodeId, DataNodes data,
            String predecessorNodeId, String homeNodeId,
            List<DataClaim> claims) {

        TaskClass withoutData() {
            return data.equals(DataNodes.ANY) && claims.isEmpty()
                    ? this
                    : new TaskClass(serviceId, revision, onlyNodeId, DataNodes.ANY, predecessorNodeId, homeNodeId,
                            List.of());
        }

        TaskClass withoutLocation() {
            return new TaskClass(serviceId, revision, "", DataNodes.ANY, "", "", List.of());
        }
    }

    /** The live tasks of one service whose replacements are placed. */
    private final class OutgoingTasks {
        private final Set<String> ids = new HashSet<>();
        private int[] counts = new int[candidates.size()];

        OutgoingTasks(String serviceId) {
            if (state.rollout(serviceId).filter(RolloutStates::isInProgress).isEmpty()) {
                return; // Spares a large scale-up the visit to all slots that are starting.
            }
            for (Task task : state.tasksOfSlots(serviceId, state.slotIndex(serviceId).unsteady())) {
                if (TaskStates.isLive(task)) {
                    addPredecessorOf(task);
                }
            }
        }

        void addPredecessorOf(Task task) {
            counts = countWith(state.task(task.getPredecessorId()));
            ids.add(task.getPredecessorId());
        }

        /** Counts these tasks and one more, by node position. */
        int[] countWith(Optional<Task> task) {
            Candidate node = task.filter(old -> TaskStates.isLive(old) && !ids.contains(old.getId()))
                    .map(old -> byNode.get(old.getNodeId())).orElse(null);
            if (node == null) {
                return counts;
            }
            int[] result = counts.clone();
            result[node.position]++;
            return result;
        }
    }

    private static final class Candidate {
        final int position;
        final NodeCapacity capacity;
        final boolean hasDiskFault;
        int liveTasks;

        Candidate(int position, NodeCapacity capacity) {
            this.position = position;
            this.capacity = capacity;
            this.hasDiskFault = NodeConditions.hasDiskFault(capacity.node());
            this.liveTasks = capacity.liveTasks();
        }

        String nodeId() {
            return capacity.node().getId();
        }
    }

    private record Ranked(Candidate candidate, BindLocator.Affinity affinity, boolean isAvoided,
            boolean fitsVolumeGroup, boolean hasAnonymousVolumes, int failures, boolean isAwaited,
            GroupCounts groupCounts,
            int serviceTasks, int liveTasks,
            boolean isPredecessorNode) {

        /**
         * Written by hand for speed, because thousands of tasks compare hundreds of nodes in one step of the leader. On
         * a tie the earlier node wins.
         */
        boolean isBetterThan(Ranked other) {
            if (candidate.hasDiskFault != other.candidate.hasDiskFault) {
                return other.candidate.hasDiskFault;
            }
            int dataOrder = affinity.compareData(other.affinity);
            if (dataOrder != 0) {
                return dataOrder > 0;
            }
            if (isAvoided != other.isAvoided) {
                return other.isAvoided;
            }
            if (fitsVolumeGroup != other.fitsVolumeGroup) {
                return fitsVolumeGroup;
            }
            if (failures != other.failures) {
                return failures < other.failures;
            }
            if (hasAnonymousVolumes != other.hasAnonymousVolumes) {
                return hasAnonymousVolumes;
            }
            if (affinity.hint() != other.affinity.hint()) {
                return affinity.hint() > other.affinity.hint();
            }
            if (isAwaited != other.isAwaited) {
                return other.isAwaited;
            }
            int groupOrder = groupCounts.compare(candidate.position, other.candidate.position);
            if (groupOrder != 0) {
                return groupOrder < 0;
            }
            if (serviceTasks != other.serviceTasks) {
                return serviceTasks < other.serviceTasks;
            }
            return liveTasks == other.liveTasks
                    ? isPredecessorNode && !other.isPredecessorNode
                    : liveTasks < other.liveTasks;
        }
    }
}
