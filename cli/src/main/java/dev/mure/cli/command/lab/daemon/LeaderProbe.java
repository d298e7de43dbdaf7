package dev.mure.cli.command.lab.daemon;

import dev.mure.cli.command.lab.fault.LabSnapshot;
import dev.mure.cli.command.lab.fault.LabSnapshot.Leader;
import dev.mure.cli.command.lab.fault.LabSnapshot.ReportedStatus;
import dev.mure.cli.command.lab.fault.NodeCondition;
import dev.mure.cli.command.lab.fault.NodeCondition.RunState;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.control.ControlException;
import dev.mure.lab.control.ManagerApi;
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
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

    /** The part of a {@link LabSnapshot} that the cluster itself reports. */
    record View(Optional<Leader> leader, Map<String, ReportedStatus> statuses) {}

    private final ClusterHarness cluster;
    private Optional<Leader> lastLeader = Optional.empty();

    LeaderProbe(ClusterHarness cluster) {
        this.cluster = cluster;
    }

    View probe(List<NodeCondition> nodes) {
        return nodes.stream().filter(node -> node.manager() && node.runState() == RunState.RUNNING)
                .flatMap(manager -> viewIfLeader(manager).stream()).findFirst()
                .orElse(new View(Optional.empty(), Map.of()));
    }

    private Optional<View> viewIfLeader(NodeCondition manager) {
        ManagerApi api = cluster.manager(manager.name()).api();
        try {
            GetSwarmStatusResponse status =
                    api.call("GetSwarmStatus", GetSwarmStatusRequest.newBuilder().setOwnView(true).build(),
                            GetSwarmStatusResponse.parser(), CALL_TIMEOUT);
            if (!status.hasLeaderSince()) {
                return Optional.empty();
            }
            // A linearizable read, which needs a quorum.
            List<NodeView> nodes =
                    api.call("ListNodes", ListNodesRequest.getDefaultInstance(), ListNodesResponse.parser(),
                            CALL_TIMEOUT)
                            .getNodesList();
            if (nodes.stream().noneMatch(node -> node.getSelf() && node.getLeader())) {
                return Optional.empty();
            }
            Instant since = Instant.ofEpochSecond(status.getLeaderSince().getSeconds()).minus(manager.clockOffset());
            lastLeader = lastLeader.filter(cached -> cached.term() == status.getTerm())
                    .or(() -> Optional.of(new Leader(manager.name(), status.getTerm(), since)));
            Map<String, ReportedStatus> statuses = new HashMap<>();
            nodes.forEach(node -> statuses.put(node.getNode().getName(), statusOf(node)));
            return Optional.of(new View(lastLeader, statuses));
        } catch (IOException | ControlException e) {
            return Optional.empty();
        }
    }

    private static ReportedStatus statusOf(NodeView node) {
        if (node.getNode().hasManager()) {
            return node.getReachable() ? ReportedStatus.REACHABLE : ReportedStatus.UNREACHABLE;
        }
        return node.getNode().getState() == NodeState.NODE_STATE_READY ? ReportedStatus.READY : ReportedStatus.DOWN;
    }
}
