package dev.mure.cli.command.lab.daemon;

import dev.mure.cli.command.lab.fault.NodeCondition;
import dev.mure.cli.command.lab.fault.NodeCondition.Life;
import dev.mure.cli.command.lab.fault.LabSnapshot;
import dev.mure.cli.command.lab.fault.LabSnapshot.Leader;
import dev.mure.cli.command.lab.fault.LabSnapshot.Shown;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.control.ControlException;
import dev.mure.lab.control.ManagerDoor;
import dev.mure.v1.GetSwarmStatusRequest;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the leader and the node statuses that it reports. Queries every running manager, including those that should
 * not be leading.
 */
final class LeaderProbe {
    private static final Duration LIMIT = Duration.ofSeconds(2);

    /** The part of a {@link LabSnapshot} that the cluster itself reports. */
    record View(Optional<Leader> leader, Map<String, Shown> shown) {}

    private final LocalCluster cluster;
    private Optional<Leader> last = Optional.empty();

    LeaderProbe(LocalCluster cluster) {
        this.cluster = cluster;
    }

    View look(List<NodeCondition> nodes) {
        return nodes.stream().filter(node -> node.manager() && node.life() == Life.RUNNING)
                .flatMap(manager -> ifLeading(manager).stream()).findFirst()
                .orElse(new View(Optional.empty(), Map.of()));
    }

    private Optional<View> ifLeading(NodeCondition manager) {
        ManagerDoor door = cluster.manager(manager.name()).door();
        try {
            GetSwarmStatusResponse own =
                    door.call("GetSwarmStatus", GetSwarmStatusRequest.newBuilder().setOwnView(true).build(),
                            GetSwarmStatusResponse.parser(), LIMIT);
            if (!own.hasLeaderSince()) {
                return Optional.empty();
            }
            // A linearizable read, which needs a quorum.
            List<NodeView> nodes =
                    door.call("ListNodes", ListNodesRequest.getDefaultInstance(), ListNodesResponse.parser(), LIMIT)
                            .getNodesList();
            if (nodes.stream().noneMatch(node -> node.getSelf() && node.getLeader())) {
                return Optional.empty();
            }
            Instant since = Instant.ofEpochSecond(own.getLeaderSince().getSeconds()).minus(manager.clock());
            last = last.filter(known -> known.term() == own.getTerm())
                    .or(() -> Optional.of(new Leader(manager.name(), own.getTerm(), since)));
            Map<String, Shown> shown = new HashMap<>();
            nodes.forEach(node -> shown.put(node.getNode().getName(), shown(node)));
            return Optional.of(new View(last, shown));
        } catch (IOException | ControlException e) {
            return Optional.empty();
        }
    }

    private static Shown shown(NodeView node) {
        if (node.getNode().hasManager()) {
            return node.getReachable() ? Shown.REACHABLE : Shown.UNREACHABLE;
        }
        return node.getNode().getState() == NodeState.NODE_STATE_READY ? Shown.READY : Shown.DOWN;
    }
}
