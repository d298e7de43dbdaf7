package dev.mure.manager.planning.explain.cluster;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.node.NodeGrace;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Action;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Origin;
import dev.mure.v1.Urgency;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Describes the nodes that accept no new tasks, as problems of their own and as the origins of other problems. */
public record UnavailableNodes(ClusterState state, long nowMillis) {

    public Cause cause(Node node, NodeUnavailability reason) {
        ProblemKind problem = classify(reason);
        Urgency urgency = problem == ProblemKind.NODES_NOT_IN_USE ? Urgency.URGENCY_NOTE : Urgency.URGENCY_BROKEN;
        return new Cause(problem, urgency, reason.description(), () -> advice(node, reason))
                .addDetails(() -> reason.kind() == NodeUnavailability.Kind.OLDER_AGENT
                        ? List.of("its tasks keep running, but it gets no new ones, and its routes go stale")
                        : lastReport(node))
                .addDetails(() -> waitingTaskDetails(node))
                .addDetails(() -> graceDetails(node))
                .setSince(downSince(node))
                .setKey(ProblemKeys.outage(node.getId()));
    }

    private static ProblemKind classify(NodeUnavailability reason) {
        return switch (reason.kind()) {
            case DOWN -> ProblemKind.NODE_DOWN;
            case HELD -> ProblemKind.HISTORY_LOST;
            case OLDER_AGENT -> ProblemKind.OLDER_AGENT;
            case ENGINE -> ProblemKind.ENGINE_TROUBLE;
            case DRAINED, PAUSED, SHUTTING_DOWN -> ProblemKind.NODES_NOT_IN_USE;
        };
    }

    private static List<String> lastReport(Node node) {
        if (node.getState() != NodeState.NODE_STATE_DOWN) {
            return List.of();
        }
        return NodeConditions.isShuttingDown(node)
                ? List.of("its machine was shut down")
                : NodeConditions.diskFaults(node).stream().map(fault -> "last report: " + DiskCauses.describe(fault))
                        .toList();
    }

    private List<String> waitingTaskDetails(Node node) {
        List<String> waiting = state.tasksOnNode(node.getId())
                .stream()
                .filter(task -> TaskStates.isDesired(task) && EffectiveTaskState.isLost(state, task))
                .map(task -> SlotName.of(state, task))
                .toList();
        return waiting.isEmpty() ? List.of() : List.of("waiting for it: " + String.join(", ", Cause.truncate(waiting)));
    }

    private List<String> graceDetails(Node node) {
        boolean waits = state.tasksOnNode(node.getId()).stream().anyMatch(task -> TaskStates.isDesired(task)
                && task.getOnlyNodeId().isEmpty() && NodeGrace.endMillis(state, task) > nowMillis);
        return waits
                ? List.of("it keeps its tasks for the node grace of "
                        + GoDuration.format(NodeGrace.of(state.cluster().orElseThrow()))
                        + "; drain it to replace them now")
                : List.of();
    }

    /** Recommends making the node available; empty if it is available. */
    public Optional<Advice> advice(Node node) {
        return NodeUnavailability.of(node).map(reason -> advice(node, reason));
    }

    private Advice advice(Node node, NodeUnavailability reason) {
        String name = NodeReference.of(state, node);
        boolean failed =
                reason.kind() == NodeUnavailability.Kind.DOWN || reason.kind() == NodeUnavailability.Kind.ENGINE;
        if (failed && NodeConditions.hasDiskFault(node)) {
            return DiskCauses.advice(name);
        }
        if (failed && NodeConditions.isShuttingDown(node)) {
            return new Advice("switch " + name + " on, unless it is rebooting; if the machine is gone for good,"
                    + " 'mure node rm " + ShellQuoting.quote(name) + "'", "");
        }
        return switch (reason.kind()) {
            case DRAINED, PAUSED -> new Advice("make " + name + " active again",
                    "mure node update --availability active " + ShellQuoting.quote(name))
                    .withAction(Action.Kind.ACTIVATE_NODE, node);
            case ENGINE -> new Advice(
                    "on " + name
                            + ", start the container engine; restarting a hung engine stops its containers unless it"
                            + " has live-restore",
                    "systemctl start docker");
            case HELD -> LostHistoryText.ACCEPT;
            case OLDER_AGENT -> Advice.upgradeAgent(name);
            case SHUTTING_DOWN -> new Advice("wait until " + name + " has started again", "");
            case DOWN -> new Advice("on " + name + ", restart the agent; if the machine is gone for good,"
                    + " 'mure node rm " + ShellQuoting.quote(name) + "'", "systemctl restart mure-agent");
        };
    }

    /**
     * Recommends making one of the nodes available. Paused and drained nodes are preferred, because one command
     * reactivates them.
     */
    public Optional<Advice> makeAvailable(List<Node> nodes) {
        return nodes.stream()
                .filter(node -> NodeUnavailability.of(node).isPresent())
                .max(Comparator.comparing(node -> switch (NodeUnavailability.of(node).orElseThrow().kind()) {
                    case PAUSED -> 3;
                    case DRAINED -> 2;
                    case ENGINE, HELD, OLDER_AGENT, SHUTTING_DOWN -> 1;
                    case DOWN -> 0;
                }))
                .flatMap(this::advice);
    }

    public Advice restartOrRemove(Node node) {
        if (!VolumeRecords.onNode(state, node.getId()).isEmpty()) {
            // The removal would give up its volumes.
            return advice(node, new NodeUnavailability(NodeUnavailability.Kind.DOWN, "down"));
        }
        return new Advice("start " + node.getName() + " again, or remove it if it is gone for good",
                "mure node rm " + ShellQuoting.quote(NodeReference.of(state, node)))
                .withAction(Action.Kind.REMOVE_NODE, node);
    }

    public static Optional<Timestamp> downSince(Node node) {
        return Optional.of(node).filter(Node::hasDownSince).map(Node::getDownSince);
    }

    /** Omits drained and paused nodes, which still transfer data. */
    public static Stream<Origin> downOrigins(ClusterState state, Stream<String> ids) {
        return origins(ids.flatMap(id -> state.node(id).stream())
                .filter(node -> node.getState() == NodeState.NODE_STATE_DOWN));
    }

    /** Returns an origin for each of the nodes that is unavailable. */
    public static Stream<Origin> origins(Stream<Node> nodes) {
        return nodes.flatMap(node -> NodeUnavailability.of(node)
                .map(reason -> Origin.newBuilder()
                        .setSubject(Subject.NODE)
                        .setId(node.getId())
                        .setName(node.getName())
                        .setCause(classify(reason).code())
                        .setWords(reason.of(node.getName()))
                        .build())
                .stream());
    }
}
