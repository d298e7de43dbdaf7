package dev.mure.manager.api.control;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.FindVolumes;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.VolumeCopy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Queries all nodes concurrently for the volumes that their engines have. */
public record VolumeQuery(AgentQueries agents, Supplier<ClusterState> state) {

    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    /** Sends nothing if there are no volumes. */
    public VolumeSurvey run(Set<String> volumes) throws InterruptedException {
        if (volumes.isEmpty()) {
            return VolumeSurvey.NONE;
        }
        Deadline deadline = Deadline.after(LeaderForwarding.waitBudget(TIMEOUT, LeaderForwarding.timeLeft()));
        AgentQuery query =
                AgentQuery.newBuilder().setFindVolumes(FindVolumes.newBuilder().addAllVolumes(volumes)).build();
        ReconnectGrace grace = new ReconnectGrace(state);
        List<Node> nodes = state.get().nodes().stream().filter(VolumeSurvey::includes).toList();
        List<AgentResponse> responses = FanOut.queryAll(nodes, node -> queryNode(node, query, deadline, grace));
        List<VolumeSurvey.Copy> copies = new ArrayList<>();
        Set<String> silent = new HashSet<>();
        for (int i = 0; i < nodes.size(); i++) {
            if (!responses.get(i).hasVolumesFound()) {
                silent.add(nodes.get(i).getId());
            }
            for (VolumeCopy copy : responses.get(i).getVolumesFound().getCopiesList()) {
                copies.add(new VolumeSurvey.Copy(nodes.get(i), copy));
            }
        }
        return new VolumeSurvey(volumes, copies, silent);
    }

    private AgentResponse queryNode(Node node, AgentQuery query, Deadline deadline, ReconnectGrace grace)
            throws InterruptedException {
        if (node.getState() == NodeState.NODE_STATE_DOWN) {
            return AgentResponse.getDefaultInstance();
        }
        return grace.query(agents, node.getId(), query, deadline).response();
    }
}
