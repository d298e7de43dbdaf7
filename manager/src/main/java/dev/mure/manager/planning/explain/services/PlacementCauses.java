package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.cluster.UnavailableNodes;
import dev.mure.manager.planning.explain.data.BackupCauses;
import dev.mure.manager.planning.explain.data.DataCauses;
import dev.mure.manager.planning.explain.data.WriterCauses;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.node.NodeSelector;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.planning.scheduler.CapacityHolds;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.scheduler.ResourceShortage;
import dev.mure.manager.planning.scheduler.Scheduler;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds and describes the reasons why a task or a global service gets no node. */
final class PlacementCauses {

    /** The problems for permanent placement failures on nodes that meet the constraints, in reporting order. */
    private static final Map<PlacementFailure, ProblemKind> PERMANENT_PROBLEMS = new EnumMap<>(Map.of(
            PlacementFailure.PLATFORM, ProblemKind.PLATFORM_NOT_MET,
            PlacementFailure.OLDER_AGENT, ProblemKind.OLDER_AGENT,
            PlacementFailure.UNSUPPORTED, ProblemKind.NOT_SUPPORTED,
            PlacementFailure.NODE_ADDRESS, ProblemKind.NO_NODE_ADDRESS,
            PlacementFailure.DEVICE, ProblemKind.DEVICE_MISSING,
            PlacementFailure.NETWORK, ProblemKind.NO_NETWORKS,
            PlacementFailure.ADDRESS, ProblemKind.NO_ADDRESS));

    private final ClusterState state;
    private final long nowMillis;
    private final DataLocator dataLocator;
    private final PlacementAdvice advice;
    /** Caches the causes of unschedulable tasks, because thousands may wait for the same reason. */
    private final Map<String, Cause> cache = new HashMap<>();
    /** Created lazily, only if a task is unschedulable, because it scans all nodes. */
    private @Nullable Function<Task, List<RejectedNode>> rejections;
    private @Nullable CapacityHolds holds;

    PlacementCauses(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.dataLocator = new DataLocator(state);
        this.advice = new PlacementAdvice(state, new UnavailableNodes(state, nowMillis));
    }

    /** Returns the cause of a task for which the scheduler found no node. */
    Cause of(Task task, DataCauses data) {
        String error = task.getStatus().getError();
        String cacheKey = task.getServiceId() + '/' + task.getRevision() + '/' + task.getOnlyNodeId() + '/' + error;
        return cache.computeIfAbsent(cacheKey, _ -> unschedulable(task, data)
                .setError(error)
                .setSince(task.getMeta().getCreatedAt())
                .setKey(ProblemKeys.placement(task.getServiceId()))
                .setUrgencyIf(slot -> SlotCauses.isServing(state, slot), Urgency.URGENCY_WAITS));
    }

    private Cause unschedulable(Task task, DataCauses data) {
        Optional<Cause> secondWriter = new WriterCauses(state).ofPending(task);
        if (secondWriter.isPresent()) {
            return secondWriter.get();
        }
        Optional<SortedSet<String>> holders = dataLocator.allowedNodes(task).required();
        if (holders.isPresent()) {
            List<Node> holderNodes = holders.get().stream().flatMap(id -> state.node(id).stream()).toList();
            if (holderNodes.stream()
                    .noneMatch(node -> NodeUnavailability.of(node).isEmpty()
                            && dataLocator.meetsConstraints(task, node.getId()))) {
                return dataUnavailable(task, holderNodes.stream().findFirst(), data);
            }
        }
        if (rejections == null) {
            rejections = Scheduler.rejectedNodes(state, nowMillis);
        }
        List<RejectedNode> rejected = rejections.apply(task);
        ProblemKind problem = classify(rejected);
        return new Cause(problem, Urgency.URGENCY_BROKEN, task.getStatus().getError(),
                () -> advice.adviseOnTask(problem, task, rejected, holds(), data))
                .addDetails(() -> Cause.truncate(
                        rejected.stream()
                                .sorted(Comparator.comparing(RejectedNode::isShutOut).reversed()
                                        .thenComparing(node -> node.node().getName()))
                                .toList(),
                        node -> describeRejection(task, node)))
                .setOrigins(() -> UnavailableNodes.origins(
                        rejected.stream().filter(node -> node.permanentFailure().isEmpty()).map(RejectedNode::node)));
    }

    private CapacityHolds holds() {
        if (holds == null) {
            holds = CapacityHolds.of(state);
        }
        return holds;
    }

    /** A task is waiting for the node that holds its data; {@code holder} is empty if that node was removed. */
    private Cause dataUnavailable(Task task, Optional<Node> holder, DataCauses data) {
        Cause cause = new Cause(ProblemKind.DATA_ELSEWHERE, Urgency.URGENCY_BROKEN, task.getStatus().getError(),
                () -> advice.adviseOnData(task, holder, data))
                .setOrigins(() -> UnavailableNodes.origins(holder.stream()));
        BackupCauses backups = new BackupCauses(state, nowMillis);
        return holder.isPresent() ? backups.offerBackupsOf(holder.get(), cause) : backups.offerBackupsOf(task, cause);
    }

    /** A global service has no eligible node. */
    Cause noEligibleNodes(Service service, String reason) {
        ProblemKind problem = classifyNoNodes(service);
        Cause cause = new Cause(problem, Urgency.URGENCY_BROKEN, "no task: " + reason,
                () -> advice.adviseOnGlobalService(problem, service));
        if (problem == ProblemKind.NODES_NOT_IN_USE) {
            cause.setOrigins(() -> UnavailableNodes.origins(ClusterCapacity.candidates(state).stream()));
        }
        return cause.setKey(ProblemKeys.placement(service.getId()));
    }

    /** Picks the problem of the node that passes the most checks. */
    private ProblemKind classifyNoNodes(Service service) {
        NodeSelector selector = NodeSelector.of(state.currentRevision(service).orElseGet(Revision::getDefaultInstance));
        List<Optional<PlacementFailure>> failures =
                ClusterCapacity.candidates(state).stream().map(selector::check).toList();
        if (failures.contains(Optional.empty())) {
            return ProblemKind.NODES_NOT_IN_USE;
        }
        return failures.stream().flatMap(Optional::stream).max(Comparator.naturalOrder())
                .map(failure -> PERMANENT_PROBLEMS.getOrDefault(failure, ProblemKind.CONSTRAINT_NOT_MET))
                .orElse(ProblemKind.NO_NODES);
    }

    /**
     * Picks the placement failure that is closest to being resolved, preferring nodes that would fit if they were empty
     * and active.
     */
    private static ProblemKind classify(List<RejectedNode> rejectedNodes) {
        if (rejectedNodes.stream().anyMatch(RejectedNode::isShutOut)) {
            return ProblemKind.NO_ADDRESS;
        }
        List<RejectedNode> suitable = rejectedNodes.stream().filter(node -> node.permanentFailure().isEmpty()).toList();
        if (suitable.isEmpty()) {
            return PERMANENT_PROBLEMS.entrySet()
                    .stream()
                    .filter(rule -> anyFailsWith(rejectedNodes, rule.getKey()))
                    .map(Map.Entry::getValue)
                    .findFirst()
                    .orElse(rejectedNodes.isEmpty() ? ProblemKind.NO_NODES : ProblemKind.CONSTRAINT_NOT_MET);
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.HOST_PORT)) {
            return ProblemKind.PORT_TAKEN;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.MAX_REPLICAS)) {
            return ProblemKind.MAX_REPLICAS_REACHED;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.ADDRESS)) {
            return ProblemKind.NO_ADDRESS;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.VOLUME)) {
            return ProblemKind.VOLUME_BEING_REMOVED;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.DATA_IN_USE)) {
            return ProblemKind.DATA_IN_USE;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.SECOND_WRITER)) {
            return ProblemKind.SECOND_WRITER;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.VOLUME_OUTDATED)) {
            return ProblemKind.VOLUME_OUTDATED;
        }
        List<ResourceShortage> shortages = suitable.stream().flatMap(node -> node.shortages().stream()).toList();
        return shortages.stream().map(ResourceShortage::resource).max(Comparator.naturalOrder())
                .map(resource -> switch (resource) {
                    case CPUS -> ProblemKind.NO_CPUS;
                    case MEMORY -> ProblemKind.NO_MEMORY;
                    case GENERIC -> ProblemKind.NO_GENERIC_RESOURCE;
                })
                .orElse(ProblemKind.NODES_NOT_IN_USE);
    }

    private static boolean anyFailsWith(List<RejectedNode> rejectedNodes, PlacementFailure permanentFailure) {
        return rejectedNodes.stream()
                .anyMatch(node -> node.permanentFailure().filter(permanentFailure::equals).isPresent());
    }

    /** Returns, for example, {@code n1: needs 64GiB of memory, 7.5GiB left}. */
    private String describeRejection(Task task, RejectedNode rejected) {
        Node node = rejected.node();
        String reason = switch (rejected.failure()) {
            case RESOURCES ->
                    rejected.shortages().stream().map(ResourceShortage::describe).collect(Collectors.joining("; "))
                            + holds().findHolder(node.getId(), task)
                                    .map(holder -> ", counting " + SlotName.of(state, holder) + ", which waits for it")
                                    .orElse("");
            case NOT_AVAILABLE ->
                    NodeUnavailability.of(node).map(NodeUnavailability::description).orElse("not available");
            case OLDER_AGENT -> "its agent is older: " + version(node);
            case NODE_ADDRESS -> "it has no address for other nodes";
            case VOLUME_OUTDATED -> "its volume is outdated there";
            case VOLUME_MOVING -> "its volume is being moved or restored there";
            case VOLUME -> "a volume of that name is being removed there";
            case DATA_IN_USE -> "a task of another service still uses its data there";
            case SECOND_WRITER -> "another replica writes its data there";
            case MAX_REPLICAS -> "it already has the service's maximum replicas per node";
            case CONSTRAINTS, PLATFORM, UNSUPPORTED, DEVICE, HOST_PORT, NETWORK, ADDRESS ->
                    String.join("; ", rejected.reasons());
        };
        boolean alsoViolatesConstraints = rejected.failure() != PlacementFailure.CONSTRAINTS
                && rejected.permanentFailure().filter(PlacementFailure.CONSTRAINTS::equals).isPresent();
        return node.getName() + ": " + reason
                + (alsoViolatesConstraints ? "; it does not meet the constraints either" : "");
    }

    private static String version(Node node) {
        String version = node.getDescription().getMureVersion();
        return version.isEmpty() ? "it does not report its version" : "Mure " + version;
    }
}
