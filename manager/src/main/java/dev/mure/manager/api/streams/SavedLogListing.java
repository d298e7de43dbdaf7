package dev.mure.manager.api.streams;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.features.Feature;
import dev.mure.manager.api.common.AgentResult;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ListSavedLogs;
import dev.mure.v1.LogGap;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.SavedLog;
import dev.mure.v1.Task;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    /** @param task has only what identifies it */
    record Entry(Task task, Timestamp firstLineAt) {}

    static SavedLogListing query(AgentStreams agents, ReconnectGrace grace, ClusterState state, LogSelection selection)
            throws InterruptedException {
        ListSavedLogs query = ListSavedLogs.newBuilder().addAllServiceIds(selection.serviceIds().apply(state))
                .setRange(selection.request().getRange()).setRevision(selection.request().getRevision()).build();
        Set<String> problems = new TreeSet<>();
        List<Node> nodes = new ArrayList<>();
        for (Node node : state.nodes()) {
            if (!node.hasDescription() || node.getLeaving()) {
                continue;
            }
            if (node.getState() != NodeState.NODE_STATE_READY) {
                problems.add(unreachable(node.getName()));
            } else if (!Feature.LOG_SEARCH.isSupportedBy(node.getDescription())) {
                problems.add(
                        "node " + node.getName() + " has an older agent: the output of its earlier tasks is missing");
            } else {
                nodes.add(node);
            }
        }

        List<Entry> logs = new ArrayList<>();
        Map<String, Timestamp> gaps = new HashMap<>();
        for (AgentResult result : FanOut.queryAll(nodes, node -> list(agents, grace, node.getId(), query))) {
            if (!result.response().hasSavedLogsListed()) {
                problems.add(unreachable(state.node(result.nodeId()).orElseThrow().getName()));
            }
            for (SavedLog log : result.response().getSavedLogsListed().getLogsList()) {
                if (query.getServiceIdsList().contains(log.getServiceId())) {
                    logs.add(new Entry(Task.newBuilder().setId(log.getTaskId()).setServiceId(log.getServiceId())
                            .setSlot(log.getSlot()).setNodeId(result.nodeId()).build(), log.getFirstLineAt()));
                }
            }
            for (LogGap gap : result.response().getSavedLogsListed().getGapsList()) {
                gaps.merge(gap.getServiceId(), gap.getBefore(), BinaryOperator.maxBy(Timestamps.comparator()));
            }
        }
        gaps.forEach((serviceId, before) -> {
            if (state.revision(serviceId, query.getRevision())
                    .filter(revision -> Timestamps.compare(revision.getMeta().getCreatedAt(), before) > 0).isEmpty()) {
                problems.add(incomplete(LogSelection.serviceName(state, serviceId), before));
            }
        });
        logs.sort(Comparator.comparing(Entry::firstLineAt, Timestamps.comparator()));
        return new SavedLogListing(logs, problems);
    }

    private static AgentResult list(AgentStreams agents, ReconnectGrace grace, String nodeId, ListSavedLogs query)
            throws InterruptedException {
        AgentResult result = agents.listSavedLogs(nodeId, query);
        while (!result.status().isOk() && grace.awaitRetry(nodeId)) {
            result = agents.listSavedLogs(nodeId, query);
        }
        return result;
    }

    static String unreachable(String node) {
        return "node " + node + " can't be reached: the output of its tasks is missing";
    }

    static String incomplete(String subject, Timestamp before) {
        return subject + ": output from before " + Instant.ofEpochSecond(before.getSeconds() + 1)
                + " may be missing: it is beyond the limits of retention, or could not be saved";
    }
}
