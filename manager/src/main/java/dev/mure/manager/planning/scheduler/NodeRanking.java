package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.ImportPhases;
import dev.mure.manager.planning.PlacementFailure;
import dev.mure.manager.planning.scheduler.NodeGroups.Crowds;
import dev.mure.manager.planning.storage.DataClaim;
import dev.mure.manager.planning.storage.DataLocator;
import dev.mure.manager.planning.storage.DataNodes;
import dev.mure.manager.planning.storage.DataWaitReason;
import dev.mure.manager.planning.storage.RemovalFence;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.FailureKind;
import dev.mure.v1.GenericResource;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Node;
import dev.mure.v1.Task;
import java.util.ArrayList;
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
 * <li>the service does not fail repeatedly on the node;</li>
 * <li>the fewest infrastructure failures of the task's slot;</li>
 * <li>the spread group with the fewest tasks of the service;</li>
 * <li>the fewest tasks of the service;</li>
 * <li>the fewest tasks overall;</li>
 * <li>the predecessor's node;</li>
 * <li>the lowest node id.</li>
 * </ol>
 *
 * <p>The predecessor is about to stop and is not counted. Tasks placed in the same round count immediately, so that a
 * batch is spread.
 */
final class NodeRanking {

    private final ClusterState state;
    private final long nowMillis;
    private final UnschedulableReasons hindrances;
    private final Map<Kind, Set<String>> failing = new HashMap<>();
    private final List<Candidate> candidates = new ArrayList<>();
    private final Map<String, Candidate> byNode = new HashMap<>();
    private final Map<String, int[]> liveOfService = new HashMap<>();
    private final Map<Kind, TaskRequirements> needs = new HashMap<>();
    private final Map<Kind, NodeGroups> groups = new HashMap<>();
    /**
     * Caches the nodes that could accept such tasks if they were empty, so that thousands of tasks do not each check
     * every node.
     */
    private final Map<Kind, List<Candidate>> suitable = new HashMap<>();
    /** Caches whether any node could accept such tasks at the start of the round. */
    private final Map<Kind, Boolean> hadNode = new HashMap<>();
    /**
     * The task classes for which no node was found. Capacity only decreases during a round, so they need no further
     * attempt.
     */
    private final Set<Kind> withoutNode = new HashSet<>();
    private final Map<Kind, String> reasons = new HashMap<>();
    private final DataLocator data;
    private final RemovalFence fence;
    /**
     * The last computed class of each task that data ties to nodes, by task id. Recomputing could give another result,
     * because data that other tasks of the service have claimed is no longer unused.
     */
    private final Map<String, Kind> boundKinds = new HashMap<>();
    /** The resources that a task takes over, by task id and node id. Contains only tasks that take over any. */
    private final Map<String, Map<String, ResourceDemand>> takenOverByTask = new HashMap<>();

    NodeRanking(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.hindrances = new UnschedulableReasons(state);
        this.data = new DataLocator(state);
        this.fence = new RemovalFence(state);
        for (Node node : ClusterCapacity.candidates(state)) {
            Candidate candidate = new Candidate(candidates.size(), NodeCapacity.of(state, node),
                    state.loadOn(node.getId()).live());
            candidates.add(candidate);
            byNode.put(node.getId(), candidate);
        }
    }

    /** True if placing the task may succeed. Must be called before any task is placed. */
    boolean mayPlace(Task task) {
        Kind kind = kindOf(task);
        return hadNode.computeIfAbsent(kind, none -> best(task, kind, Map.of()).isPresent())
                || !takenOver(task).isEmpty();
    }

    /**
     * The placement of a task.
     *
     * @param addresses the task's addresses in its networks on that node
     * @param resources the generic resources assigned to the task
     */
    record Seat(String nodeId, List<NetworkAddress> addresses, List<GenericResource> resources) {}

    /** Places the task on the best node and reserves capacity there; empty if no node fits. */
    Optional<Seat> place(Task task) {
        Kind kind = kindOf(task);
        Map<String, ResourceDemand> takenOver = takenOver(task);
        if (takenOver.isEmpty() && withoutNode.contains(kind)) {
            return Optional.empty();
        }
        Optional<Candidate> best = best(task, kind, takenOver);
        if (best.isEmpty() && takenOver.isEmpty()) {
            withoutNode.add(kind);
        }
        return best.map(found -> take(found, task, needsOf(kind, task), takenOver));
    }

    /** Explains why {@link #place} found no node for the task. Must be called after all other tasks are placed. */
    String whyNot(Task task) {
        Kind kind = Optional.ofNullable(boundKinds.get(task.getId())).orElseGet(() -> kindOf(task));
        Map<String, ResourceDemand> takenOver = takenOverByTask.getOrDefault(task.getId(), Map.of());
        String reason = takenOver.isEmpty()
                ? reasons.computeIfAbsent(kind, none -> reason(task, kind, takenOver))
                : reason(task, kind, takenOver);
        return kind.data.only().isPresent() ? new DataWaitReason(state, data).of(task, reason) : reason;
    }

    private Kind kindOf(Task task) {
        DataNodes nodes = data.of(task, node -> Optional.ofNullable(byNode.get(node))
                .map(found -> liveOfService.computeIfAbsent(task.getServiceId(), this::countByNode)[found.position])
                .orElse(0));
        Kind kind = new Kind(task.getServiceId(), task.getRevision(), ImportPhases.onlyNodeOf(state, task), nodes,
                TaskRequirements.home(state, task), fence.placementClaims(task));
        if (nodes.only().isPresent()) {
            boundKinds.put(task.getId(), kind);
        }
        return kind;
    }

    private Optional<Candidate> best(Task task, Kind kind, Map<String, ResourceDemand> takenOver) {
        TaskRequirements wanted = needsOf(kind, task);
        int[] ofService = liveOfService.computeIfAbsent(task.getServiceId(), this::countByNode);
        Optional<Task> predecessor = state.task(task.getPredecessorId());
        String home = predecessor.map(Task::getNodeId).orElse("");
        int leaving = predecessor.filter(TaskStates::live).isPresent() ? 1 : 0;
        Map<String, Integer> failures = failuresByNode(task);
        Set<String> avoided = failing.computeIfAbsent(kind.anywhere(),
                none -> FailingNodes.of(state, kind.serviceId(), kind.revision(), nowMillis));
        Crowds crowds = groups.computeIfAbsent(kind.anywhere(), none -> groups(task)).count(ofService,
                Optional.ofNullable(byNode.get(home)).filter(_ -> leaving > 0).map(found -> found.position).orElse(-1));
        Optional<Ranked> best = Optional.empty();
        for (Candidate candidate : suitable.computeIfAbsent(kind, none -> suitable(task, kind, wanted))) {
            if (candidate.room.hasRoom(wanted, takenOver(takenOver, candidate))) {
                boolean isHome = candidate.nodeId().equals(home);
                int discount = isHome ? leaving : 0;
                Ranked next = new Ranked(candidate, avoided.contains(candidate.nodeId()),
                        failures.getOrDefault(candidate.nodeId(), 0), crowds,
                        ofService[candidate.position] - discount, candidate.live - discount, isHome);
                if (best.isEmpty() || next.isBetterThan(best.get())) {
                    best = Optional.of(next);
                }
            }
        }
        return best.map(Ranked::candidate);
    }

    private NodeGroups groups(Task task) {
        return NodeGroups.of(state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> revision.getTask().getPlacement().getPreferencesList())
                .orElse(List.of()), candidates.stream().map(candidate -> candidate.room.node()).toList());
    }

    private List<Candidate> suitable(Task task, Kind kind, TaskRequirements wanted) {
        return allowed(kind).stream()
                .filter(candidate -> dataObstacle(task, kind, candidate).isEmpty() && candidate.room.suits(wanted))
                .toList();
    }

    private Optional<PlacementFailure> dataObstacle(Task task, Kind kind, Candidate candidate) {
        if (!kind.data.allows(candidate.nodeId())) {
            return Optional.of(PlacementFailure.VOLUME);
        }
        return kind.claims.isEmpty()
                ? Optional.empty()
                : fence.blockerOn(candidate.nodeId(), task).map(_ -> PlacementFailure.DATA_IN_USE);
    }

    private Seat take(Candidate candidate, Task task, TaskRequirements needs, Map<String, ResourceDemand> takenOver) {
        List<NetworkAddress> addresses = candidate.room.take(needs, takenOver(takenOver, candidate));
        hindrances.placed(task, candidate.nodeId());
        candidate.live++;
        liveOfService.computeIfAbsent(task.getServiceId(), this::countByNode)[candidate.position]++;
        reasons.clear();
        return new Seat(candidate.nodeId(), addresses, candidate.room.give(task, needs));
    }

    private String reason(Task task, Kind kind, Map<String, ResourceDemand> takenOver) {
        PlacementFailures obstacles = new PlacementFailures();
        List<RejectedNode> refusing = refusing(task, kind, takenOver);
        refusing.forEach(node -> obstacles.add(node.obstacle()));
        return obstacles.noSuitableNode() + UnschedulableReasons.summary(refusing);
    }

    /** Returns the nodes that reject the task, sorted by id. Must be called after placement has finished. */
    List<RejectedNode> refusing(Task task) {
        return refusing(task, kindOf(task), takenOver(task));
    }

    private List<RejectedNode> refusing(Task task, Kind kind, Map<String, ResourceDemand> takenOver) {
        TaskRequirements needs = needsOf(kind, task);
        List<RejectedNode> refusing = new ArrayList<>();
        for (Candidate candidate : allowed(kind)) {
            ResourceDemand own = takenOver(takenOver, candidate);
            candidate.room.obstacle(needs, own)
                    .or(() -> dataObstacle(task, kind, candidate))
                    .ifPresent(found -> refusing.add(hindrances.on(candidate.room, found, needs, own)));
        }
        return refusing;
    }

    /**
     * Returns the nodes to consider. Pinned tasks, of which a global service has one per node, and tasks tied to data
     * avoid scanning all nodes.
     */
    private List<Candidate> allowed(Kind kind) {
        if (kind.onlyNodeId.isEmpty() && kind.data.only().isEmpty()) {
            return candidates;
        }
        return kind.data.only()
                .filter(_ -> kind.onlyNodeId.isEmpty())
                .orElseGet(() -> new TreeSet<>(Set.of(kind.onlyNodeId)))
                .stream()
                .flatMap(node -> Optional.ofNullable(byNode.get(node)).stream())
                .toList();
    }

    private Map<String, ResourceDemand> takenOver(Task task) {
        Map<String, ResourceDemand> takenOver = SlotOverlap.takenOverBy(state, task);
        if (!takenOver.isEmpty()) {
            takenOverByTask.put(task.getId(), takenOver);
        }
        return takenOver;
    }

    private TaskRequirements needsOf(Kind kind, Task task) {
        return needs.computeIfAbsent(kind.withoutData(), none -> TaskRequirements.of(state, task));
    }

    private int[] countByNode(String serviceId) {
        Map<String, Integer> counts = state.liveTasksByNode(serviceId);
        return candidates.stream().mapToInt(candidate -> counts.getOrDefault(candidate.nodeId(), 0)).toArray();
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
        return takenOver.isEmpty() ? ResourceDemand.NONE : takenOver.getOrDefault(candidate.nodeId(), ResourceDemand.NONE);
    }

    /**
     * An equivalence class of tasks that differ only in their slot. A node that rejects one of them rejects all, unless
     * a task takes over resources there.
     */
    private record Kind(String serviceId, long revision, String onlyNodeId, DataNodes data, String homeNodeId,
            List<DataClaim> claims) {

        Kind withoutData() {
            return data.equals(DataNodes.ANY) && claims.isEmpty()
                    ? this
                    : new Kind(serviceId, revision, onlyNodeId, DataNodes.ANY, homeNodeId, List.of());
        }

        Kind anywhere() {
            return new Kind(serviceId, revision, "", DataNodes.ANY, "", List.of());
        }
    }

    private static final class Candidate {
        final int position;
        final NodeCapacity room;
        int live;

        Candidate(int position, NodeCapacity room, int live) {
            this.position = position;
            this.room = room;
            this.live = live;
        }

        String nodeId() {
            return room.node().getId();
        }
    }

    private record Ranked(Candidate candidate, boolean isAvoided, int failures, Crowds crowds, int ofService, int live,
            boolean isHome) {

        /**
         * Written by hand for speed, because thousands of tasks compare hundreds of nodes in one step of the leader. On
         * a tie the earlier node wins.
         */
        boolean isBetterThan(Ranked other) {
            if (isAvoided != other.isAvoided) {
                return other.isAvoided;
            }
            if (failures != other.failures) {
                return failures < other.failures;
            }
            int crowded = crowds.compare(candidate.position, other.candidate.position);
            if (crowded != 0) {
                return crowded < 0;
            }
            if (ofService != other.ofService) {
                return ofService < other.ofService;
            }
            return live == other.live ? isHome && !other.isHome : live < other.live;
        }
    }
}
