package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmNode;
import dev.mure.v1.Label;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.UpdateNodeRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Which node of Mure is which of the swarm. Its engine says so: names and addresses don't prove that the volumes are the same. */
final class NodeMapping {

    /** Engine labels become node labels with this prefix, which works with agents of any version. */
    static final String OF_ENGINE = "engine.";

    private final SwarmInventory swarm;
    private final Map<String, SwarmNode> inSwarm = new HashMap<>();
    private final Map<String, Node> bySwarmId = new HashMap<>();
    private final Map<String, Node> byId = new HashMap<>();

    NodeMapping(SwarmInventory swarm, MureInventory mure) {
        this.swarm = swarm;
        swarm.nodes().forEach(node -> inSwarm.put(node.id(), node));
        for (Node node : mure.nodes()) {
            byId.put(node.getId(), node);
            // A machine that joined anew has left a node behind that is down.
            bySwarmId.merge(node.getDescription().getSwarmNodeId(), node, (one, other) -> isReady(one) ? one : other);
        }
        bySwarmId.remove("");
    }

    static boolean isReady(Node node) {
        return node.getState() == NodeState.NODE_STATE_READY;
    }

    Optional<Node> inMure(String swarmId) {
        return Optional.ofNullable(bySwarmId.get(swarmId));
    }

    Optional<SwarmNode> inSwarm(String swarmId) {
        return Optional.ofNullable(inSwarm.get(swarmId));
    }

    /** The swarm's id for a node of Mure; its own where the swarm does not know it. */
    String swarmId(String id) {
        return Optional.ofNullable(byId.get(id)).map(node -> node.getDescription().getSwarmNodeId())
                .filter(known -> !known.isEmpty()).orElse(id);
    }

    /** For people. */
    String name(String swarmId) {
        return inMure(swarmId).or(() -> Optional.ofNullable(byId.get(swarmId))).map(Node::getName)
                .or(() -> inSwarm(swarmId).map(SwarmNode::hostname)).orElse(swarmId);
    }

    /** The same, each once. */
    String names(List<String> swarmIds) {
        return swarmIds.stream().map(this::name).distinct().sorted().collect(Collectors.joining(", "));
    }

    /** What Mure calls the machine with that host name. */
    String renamed(String hostname) {
        return swarm.nodes().stream().filter(node -> node.hostname().equalsIgnoreCase(hostname))
                .flatMap(node -> inMure(node.id()).stream()).map(Node::getName).findFirst().orElse(hostname);
    }

    /** @param used the swarm's nodes that have tasks which are to move */
    void check(Set<String> used, PlanFindings findings) {
        for (SwarmNode node : swarm.nodes()) {
            Optional<Node> ours = inMure(node.id()).filter(NodeMapping::isReady);
            String subject = "node " + name(node.id());
            String join = ": start its agent, or join it as 'mure swarm join-token worker' says";
            boolean active = ours.filter(known -> known.getAvailability() == Node.Availability.ACTIVE).isPresent();
            if (ours.isEmpty() && used.contains(node.id())) {
                findings.obstacle(subject + " has tasks, and no agent of this version of Mure" + join);
            } else if (ours.isEmpty() && node.ready()) {
                findings.risk(subject + " has no agent of Mure, so published ports will not answer there" + join);
            } else if (!active && used.contains(node.id())) {
                findings.obstacle(
                        subject + " has tasks, and takes none in Mure: mure node update --availability active "
                                + name(node.id()));
            } else if (active && !node.isActive() && !used.contains(node.id())) {
                findings.risk(
                        subject + " takes no tasks in the swarm, but does in Mure: mure node update --availability "
                                + node.availability() + " " + name(node.id()));
            }
        }
    }

    /** The labels that Mure's nodes lack. One that somebody has set there stays. */
    List<UpdateNodeRequest> labels(PlanFindings findings) {
        return swarm.nodes().stream()
                .flatMap(node -> inMure(node.id()).map(ours -> labels(node, ours, findings)).stream())
                .filter(update -> update.getAddLabelsCount() > 0)
                .toList();
    }

    private static UpdateNodeRequest labels(SwarmNode node, Node ours, PlanFindings findings) {
        List<Label> wanted = new ArrayList<>(node.labels());
        node.engineLabels().forEach(label -> wanted.add(label.toBuilder().setKey(OF_ENGINE + label.getKey()).build()));
        UpdateNodeRequest.Builder update = UpdateNodeRequest.newBuilder().setNode(ours.getId());
        for (Label label : wanted) {
            if (ours.getLabelsList().stream().noneMatch(own -> own.getKey().equals(label.getKey()))) {
                update.addAddLabels(label);
                findings.note("node " + ours.getName() + " gets the label " + label.getKey() + "=" + label.getValue());
            } else if (!ours.getLabelsList().contains(label)) {
                findings.note("node " + ours.getName() + " keeps its label " + label.getKey()
                        + ", which in the swarm is " + label.getValue());
            }
        }
        return update.build();
    }
}
