package dev.mure.manager.api.streams;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.api.common.AgentResult;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ListSavedLogs;
import dev.mure.v1.LogGap;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.SavedLog;
import dev.mure.v1.SavedLogsListed;
import dev.mure.v1.Task;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;

/**
 * The saved logs that a search has to read. Any node may have some, so all are queried.
 *
 * @param logs in the order of their first lines
 * @param problems the reasons why the period may not be fully covered
 */
record SavedLogListing(List<Entry> logs, Set<String> problems) {

    static final SavedLogListing NONE = new SavedLogListing(List.of(), Set.of());
    static final String LINE_IS_GONE = "the line is no longer in the log: it is beyond the limits of retention";

    /** A gap has a node's time, and the start of a run or revision has a manager's. In doubt, the gap is reported. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(10);

    /** @param task has only what identifies it */
    record Entry(Task task, Timestamp firstLineAt) {}

    static SavedLogListing query(AgentStreams agents, ReconnectGrace grace, KnownLeader leader, ClusterState state,
            LogSelection selection) throws InterruptedException {
        ListSavedLogs query = ListSavedLogs.newBuilder().addAllServiceIds(selection.serviceIds().apply(state))
                .setRange(selection.request().getRange()).setRevision(selection.request().getRevision()).build();
        Set<String> problems = new TreeSet<>();
        List<Node> nodes = new ArrayList<>();
        for (Node node : state.nodes()) {
            if (!node.hasDescription() || node.getLeaving()) {
                continue;
            }
            if (node.getState() != NodeState.NODE_STATE_READY) {
                problems.add(unreachable(node.getName(), leader));
            } else {
                nodes.add(node);
            }
        }

        Map<Node, SavedLogsListed> listed = new LinkedHashMap<>();
        for (AgentResult result : FanOut.queryAll(nodes, node -> list(agents, grace, node.getId(), query))) {
            Node node = state.node(result.nodeId()).orElseThrow();
            if (result.response().hasSavedLogsListed()) {
                listed.put(node, result.response().getSavedLogsListed());
            } else if (result.isAgentTooOld()) {
                problems.add("the agent of node " + node.getName() + " is too old: the output of its tasks is missing");
            } else {
                problems.add(unreachable(node.getName(), leader));
            }
        }
        return select(state, selection, listed, problems);
    }

    /**
     * Selects from the logs that the nodes have listed.
     *
     * @param missingNodes describes the nodes that have not listed theirs
     */
    static SavedLogListing select(ClusterState state, LogSelection selection, Map<Node, SavedLogsListed> listed,
            Set<String> missingNodes) {
        Set<String> problems = new TreeSet<>(missingNodes);
        List<String> serviceIds = selection.serviceIds().apply(state);
        Optional<RunLogs> run =
                selection.run(state, listed.values().stream().flatMap(logs -> logs.getLogsList().stream()).toList());
        List<Entry> logs = new ArrayList<>();
        Map<String, Timestamp> gaps = new HashMap<>();
        listed.forEach((node, ofNode) -> {
            for (SavedLog log : ofNode.getLogsList()) {
                if (serviceIds.contains(log.getServiceId()) && selection.mayInclude(log.getTaskId())
                        && (run.isEmpty() || run.get().includes(log))) {
                    logs.add(new Entry(Task.newBuilder().setId(log.getTaskId()).setServiceId(log.getServiceId())
                            .setSlot(log.getSlot()).setNodeId(node.getId()).build(), log.getFirstLineAt()));
                }
            }
            if (run.isPresent() && !run.get().isCertain(ofNode.getLogsList())) {
                problems.add("node " + node.getName() + " has saved logs without the number of their run: they are"
                        + " selected by time, so this run's may be missing, or another run's may be included");
            }
            for (LogGap gap : ofNode.getGapsList()) {
                gaps.merge(gap.getServiceId(), gap.getBefore(), BinaryOperator.maxBy(Timestamps.comparator()));
            }
        });
        gaps.forEach((serviceId, before) -> {
            if (selection.start(state, serviceId)
                    .filter(start -> start.getSeconds() - before.getSeconds() > CLOCK_TOLERANCE.toSeconds())
                    .isEmpty()) {
                problems.add(incomplete(LogSelection.serviceName(state, serviceId), before));
            }
        });
        if (selection.request().hasContext()) {
            // Other logs are of no concern.
            return new SavedLogListing(logs,
                    !logs.isEmpty() ? Set.of() : missingNodes.isEmpty() ? Set.of(LINE_IS_GONE) : missingNodes);
        }
        logs.sort(Comparator.comparing(Entry::firstLineAt, Timestamps.comparator()));
        return new SavedLogListing(logs, problems);
    }

    private static AgentResult list(AgentStreams agents, ReconnectGrace grace, String nodeId, ListSavedLogs query)
            throws InterruptedException {
        AgentResult result = agents.listSavedLogs(nodeId, query);
        while (!result.hasResponse() && !result.isAgentTooOld() && grace.awaitRetry(nodeId)) {
            result = agents.listSavedLogs(nodeId, query);
        }
        return result;
    }

    /** Agents have no sessions without a leader, so the node itself may then be sound. */
    static String unreachable(String node, KnownLeader leader) {
        return "node " + node + " can't be reached"
                + (leader.leaderId().isEmpty() ? " without a majority of the managers" : "")
                + ": the output of its tasks is missing";
    }

    static String incomplete(String subject, Timestamp before) {
        return subject + ": output from before " + Instant.ofEpochSecond(before.getSeconds() + 1)
                + " may be missing: it is beyond the limits of retention, or could not be saved";
    }
}
