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
 * Finds the best of the nodes that can take a task: one where its service does not fail again and again, then the one where its slot
 * failed least through no fault of its own, then one of the groups over which its service is to be spread that has fewest tasks of it, then the
 * one with fewest tasks of its service, then with fewest tasks at all, then the node of its predecessor, then the one with the lowest id. The predecessor is about to go and counts nowhere. Tasks placed in the
 * same round count at once, so that a batch spreads.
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
    /** The nodes that could take such tasks if they were empty: thousands of tasks don't ask each node anew. */
    private final Map<Kind, List<Candidate>> suitable = new HashMap<>();
    /** Whether there was a node when the round began. */
    private final Map<Kind, Boolean> hadNode = new HashMap<>();
    /** What found no node: room only gets less in a round. */
    private final Set<Kind> withoutNode = new HashSet<>();
    private final Map<Kind, String> reasons = new HashMap<>();
    private final DataLocator data;
    private final RemovalFence fence;
    /** By task, as it was last looked at, where data binds it: what others of its service take is not unused any more. */
    private final Map<String, Kind> boundKinds = new HashMap<>();
    /** By task, where there is any. */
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

    /** Whether it is worth trying to place the task; to be asked before any is placed. */
    boolean mayPlace(Task task) {
        Kind kind = kindOf(task);
        return hadNode.computeIfAbsent(kind, none -> best(task, kind, Map.of()).isPresent())
                || !takenOver(task).isEmpty();
    }

    /**
     * Where a task goes.
     *
     * @param addresses that it has there in its networks
     * @param resources what it has of what the node declares
     */
    record Seat(String nodeId, List<NetworkAddress> addresses, List<GenericResource> resources) {}

    /** Takes the best node for the task; empty if there is none. */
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

    /** Why {@link #place} found no node for the task; to be asked when all others are placed. */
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

    /** The nodes that don't take the task, by id. To be asked when nothing is placed any more. */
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

    /** A global service has a task for each node, and data is on few: none of them looks at all nodes. */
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

    /** Where tasks of the slot failed on this revision although neither image nor spec is to blame. */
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

    /** Tasks that can be told apart only by their slots: what one of them can't have, none can, unless it takes over. */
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

        /** By hand, for thousands of tasks compare hundreds of nodes in one step of the leader. Of equal ones the first is the best. */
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
