package dev.mure.manager.planning.history;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.history.ManagerHistories;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.Cluster;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.DivergenceReport;
import dev.mure.v1.ManagerHistory;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which nodes to record as diverged, and which to hold or release. Only for a leader's pending state, and for
 * evidence that arrived before the decision: the commit then confirms that a node which is ahead has lost entries.
 */
public final class DivergenceRecords {

    /** Keeps the cluster object well below the size of a transaction. Further agents are still refused and held. */
    static final int MAX_AGENTS = 1_000;
    private static final int MAX_ACCEPTED_MANAGERS = 16;
    /** Real epochs are at most a Unix time in seconds. A corrupt one must not make the cluster's overflow. */
    private static final long MAX_EPOCH = 1L << 40;

    private DivergenceRecords() {}

    /**
     * Returns the mutations; empty if the state has everything.
     *
     * @param calling the agents that have recently been refused
     * @param mayRelease true if every agent that keeps calling has had the time to be among them
     */
    public static List<Mutation> plan(ClusterState state, Collection<DivergenceReport> calling,
            ManagerHistories managers,
            boolean mayRelease, long nowMillis) {
        if (state.cluster().isEmpty()) {
            return List.of();
        }
        List<DivergenceReport> agents = divergedAgents(state, calling);
        List<Mutation> mutations = new ArrayList<>();
        List<DivergedNode> records = records(state, agents, managers, StateTime.wallTime(state, nowMillis));
        if (!records.equals(History.diverged(state))) {
            Cluster.Builder cluster = state.cluster().get().toBuilder();
            cluster.getHistoryBuilder().clearDiverged().addAllDiverged(records).setDivergedEpoch(cluster.getEpoch());
            mutations.add(Mutation.newBuilder().setPutCluster(cluster).build());
        }
        for (DivergenceReport agent : agents) {
            if (state.node(agent.getNodeId()).filter(DivergenceRecords::needsHold).isPresent()) {
                mutations.add(HeldNodes.hold(agent.getNodeId()));
            }
        }
        Set<String> callingIds = calling.stream().map(DivergenceReport::getNodeId).collect(Collectors.toSet());
        for (Node node : state.nodes()) {
            if (mayRelease && HeldNodes.isHeld(node) && !callingIds.contains(node.getId())) {
                mutations.add(HeldNodes.release(node.getId()));
            }
        }
        return List.copyOf(mutations);
    }

    /** Returns the agents that have applied entries which the state lacks. */
    public static List<DivergenceReport> divergedAgents(ClusterState state, Collection<DivergenceReport> calling) {
        return calling.stream()
                .filter(agent -> History.ofAgent(state, agent.getNodeId(),
                        agent.getPosition()) != History.Verdict.CONSISTENT)
                .sorted(Comparator.comparing(DivergenceReport::getNodeId))
                .toList();
    }

    /**
     * Returns the mutations that accept the loss. The new epoch admits the agents, as after a forced recovery. Their
     * nodes stay held until then.
     */
    public static List<Mutation> accept(ClusterState state, LostHistory lost, Instant wallTime) {
        Cluster.Builder cluster = state.cluster().orElseThrow().toBuilder();
        long newestEpoch = cluster.getEpoch();
        for (DivergedNode node : lost.nodes()) {
            if (node.getPosition().getEpoch() < MAX_EPOCH) {
                newestEpoch = Math.max(newestEpoch, node.getPosition().getEpoch());
            }
        }
        // A manager that was off at an earlier acceptance still needs its record.
        List<DivergedNode> accepted = new ArrayList<>(cluster.getHistory().getAcceptedList());
        accepted.addAll(lost.managers());
        cluster.setEpoch(History.nextEpoch(newestEpoch, wallTime)).getHistoryBuilder()
                .clearDiverged()
                .clearDivergedEpoch()
                .clearAccepted()
                .addAllAccepted(
                        accepted.subList(Math.max(0, accepted.size() - MAX_ACCEPTED_MANAGERS), accepted.size()));
        List<Mutation> mutations = new ArrayList<>(ImageCopies.clearAll(state));
        mutations.add(Mutation.newBuilder().setPutCluster(cluster).build());
        return mutations;
    }

    /** A session in the state is either another agent's, or is about to be reported as lost. */
    private static boolean needsHold(Node node) {
        return node.hasSession() && !NodeSessions.isConnected(node) && !node.getLeaving() && !HeldNodes.isHeld(node);
    }

    private static List<DivergedNode> records(ClusterState state, List<DivergenceReport> agents,
            ManagerHistories managers,
            Timestamp now) {
        Map<String, DivergedNode> records = new LinkedHashMap<>();
        History.diverged(state).forEach(node -> records.put(key(node), node));
        ManagerHistory own = History.summarize(state, managers.own().getRaftPeerId())
                .addAllAccepted(managers.own().getAcceptedList())
                .build();
        for (ManagerHistory peer : managers.peers()) {
            if (!peer.getReplaying() && !History.hasAccepted(own, peer)
                    && History.ofManager(own, peer) != History.Verdict.CONSISTENT) {
                put(records, History.asDiverged(state, peer), now);
            }
        }
        for (DivergenceReport agent : agents) {
            if (records.size() < MAX_AGENTS) {
                String name = state.node(agent.getNodeId()).map(Node::getName).orElse(agent.getNodeName());
                put(records, DivergedNode.newBuilder()
                        .setNodeId(agent.getNodeId())
                        .setNodeName(name.isEmpty() ? agent.getNodeId() : name)
                        .setPosition(agent.getPosition())
                        .build(), now);
            }
        }
        return List.copyOf(records.values());
    }

    private static void put(Map<String, DivergedNode> records, DivergedNode node, Timestamp now) {
        records.merge(key(node), node.toBuilder().setSince(now).build(),
                (old, _) -> old.toBuilder().setPosition(node.getPosition()).build());
    }

    /** The agent and the manager of a node have a record each. */
    private static String key(DivergedNode node) {
        return History.isManager(node) ? node.getRaftPeerId() : node.getNodeId();
    }
}
