package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmNode;
import dev.mure.v1.Label;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.UpdateNodeRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Maps swarm nodes to Mure nodes by the swarm node id that each engine reports. Matching names or addresses would not
 * prove that the volumes are the same.
 */
final class NodeMapping {

    /** Engine labels become node labels with this prefix, which works with agents of any version. */
    static final String ENGINE_LABEL_PREFIX = "engine.";

    private final SwarmInventory swarm;
    private final Map<String, SwarmNode> swarmNodes = new HashMap<>();
    private final Map<String, Node> bySwarmId = new HashMap<>();
    private final Map<String, Node> byId = new HashMap<>();

    NodeMapping(SwarmInventory swarm, MureInventory mure) {
        this.swarm = swarm;
        swarm.nodes().forEach(node -> swarmNodes.put(node.id(), node));
        for (Node node : mure.nodes()) {
            byId.put(node.getId(), node);
            // A host that rejoined has left a stale node that is down; prefer the ready node.
            bySwarmId.merge(node.getDescription().getSwarmNodeId(), node,
                    (first, second) -> isReady(first) ? first : second);
        }
        bySwarmId.remove("");
    }

    static boolean isReady(Node node) {
        return node.getState() == NodeState.NODE_STATE_READY;
    }

    Optional<Node> mureNode(String swarmId) {
        return Optional.ofNullable(bySwarmId.get(swarmId));
    }

    Collection<Node> mureNodes() {
        return byId.values();
    }

    Optional<SwarmNode> swarmNode(String swarmId) {
        return Optional.ofNullable(swarmNodes.get(swarmId));
    }

    /** Returns the swarm id of a Mure node, or the given id if the node is not in the swarm. */
    String swarmId(String id) {
        return Optional.ofNullable(byId.get(id)).map(node -> node.getDescription().getSwarmNodeId())
                .filter(found -> !found.isEmpty()).orElse(id);
    }

    /** Returns the human-readable name of a node. */
    String name(String swarmId) {
        return mureNode(swarmId).or(() -> Optional.ofNullable(byId.get(swarmId))).map(Node::getName)
                .or(() -> swarmNode(swarmId).map(SwarmNode::hostname)).orElse(swarmId);
    }

    /** Returns the distinct names of the nodes, sorted and comma-separated. */
    String names(List<String> swarmIds) {
        return swarmIds.stream().map(this::name).distinct().sorted().collect(Collectors.joining(", "));
    }

    /** Returns Mure's name for the node with this swarm hostname. */
    String translateHostname(String hostname) {
        return swarm.nodes().stream().filter(node -> node.hostname().equalsIgnoreCase(hostname))
                .flatMap(node -> mureNode(node.id()).stream()).map(Node::getName).findFirst().orElse(hostname);
    }

    /**
     * Adds findings for swarm nodes that have no ready agent, or a different availability in Mure.
     *
     * @param used the ids of the swarm nodes that have tasks to move
     */
    void check(Set<String> used, PlanFindings findings) {
        for (SwarmNode node : swarm.nodes()) {
            Optional<Node> mureNode = mureNode(node.id()).filter(NodeMapping::isReady);
            String subject = "node " + name(node.id());
            String joinHint = ": start its agent, or join it with the command from 'mure swarm join-token worker'";
            boolean active = mureNode.filter(found -> found.getAvailability() == Node.Availability.ACTIVE).isPresent();
            if (mureNode.isEmpty() && used.contains(node.id())) {
                findings.addError(subject + " has tasks, but no Mure agent of this version" + joinHint);
            } else if (mureNode.isEmpty() && node.ready()) {
                findings.addRisk(
                        subject + " has no Mure agent, so published ports will not be reachable there" + joinHint);
            } else if (!active && used.contains(node.id())) {
                findings.addError(
                        subject + " has tasks, but accepts none in Mure: mure node update --availability active "
                                + name(node.id()));
            } else if (active && !node.isActive() && !used.contains(node.id())) {
                findings.addRisk(
                        subject + " accepts no tasks in the swarm, but does in Mure: mure node update --availability "
                                + node.availability() + " " + name(node.id()));
            }
        }
    }

    /** Returns updates that add the labels that Mure's nodes lack. A label already set in Mure is not overwritten. */
    List<UpdateNodeRequest> labelUpdates(PlanFindings findings) {
        return swarm.nodes().stream()
                .flatMap(node -> mureNode(node.id()).map(mureNode -> labelUpdates(node, mureNode, findings)).stream())
                .filter(update -> update.getAddLabelsCount() > 0)
                .toList();
    }

    private static UpdateNodeRequest labelUpdates(SwarmNode node, Node mureNode, PlanFindings findings) {
        List<Label> desired = new ArrayList<>(node.labels());
        node.engineLabels()
                .forEach(label -> desired.add(label.toBuilder().setKey(ENGINE_LABEL_PREFIX + label.getKey()).build()));
        UpdateNodeRequest.Builder update = UpdateNodeRequest.newBuilder().setNode(mureNode.getId());
        for (Label label : desired) {
            if (mureNode.getLabelsList().stream().noneMatch(existing -> existing.getKey().equals(label.getKey()))) {
                update.addAddLabels(label);
                findings.addNote(
                        "node " + mureNode.getName() + " gets the label " + label.getKey() + "=" + label.getValue());
            } else if (!mureNode.getLabelsList().contains(label)) {
                findings.addNote("node " + mureNode.getName() + " keeps its label " + label.getKey()
                        + ", which in the swarm is " + label.getValue());
            }
        }
        return update.build();
    }
}
