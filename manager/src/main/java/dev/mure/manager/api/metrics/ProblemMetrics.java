package dev.mure.manager.api.metrics;

import dev.mure.client.outcome.ProblemRule;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.Explanation;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.Node;
import dev.mure.v1.Origin;
import dev.mure.v1.Service;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** Exports the problems that {@code mure explain} finds. No label names a task or has free text. */
public final class ProblemMetrics {

    private ProblemMetrics() {}

    public static void register(Metrics metrics, Supplier<ClusterState> states,
            Function<ClusterState, List<Explanation>> explain) {
        metrics.gauges("mure_problems", "Problems that fail 'mure explain --check'.",
                List.of("subject", "name", "cause", "urgency", "maintenance"), callback -> {
                    ClusterState state = states.get();
                    Map<List<String>, Integer> counts = new HashMap<>();
                    for (Explanation finding : explain.apply(state)) {
                        if (ProblemRule.isProblem(finding)) {
                            counts.merge(labels(state, finding), 1 + finding.getOthersCount(), Integer::sum);
                        }
                    }
                    counts.forEach((labels, count) -> callback.call(count, labels.toArray(String[]::new)));
                });
    }

    private static List<String> labels(ClusterState state, Explanation finding) {
        Subject subject = finding.getSubject();
        String name = finding.getName();
        if (subject == Subject.TASK) {
            subject = Subject.SERVICE;
            name = state.task(finding.getId()).flatMap(task -> state.service(task.getServiceId())).map(Service::getName)
                    .orElse("");
        }
        return List.of(subject.name().toLowerCase(Locale.ROOT), name, finding.getCause(),
                finding.getUrgency().name().replace("URGENCY_", "").toLowerCase(Locale.ROOT),
                maintainedNode(state, finding));
    }

    /** Names the drained or shut down node behind the problem; empty if there is none, or if another has failed. */
    private static String maintainedNode(ClusterState state, Explanation finding) {
        List<String> ids = finding.getSubject() == Subject.NODE
                ? List.of(finding.getId())
                : finding.getFollowsFromList().stream().map(Origin::getId).toList();
        List<Node> nodes =
                ids.stream().flatMap(id -> state.node(id).stream()).filter(node -> !node.getLeaving()).toList();
        if (!nodes.stream().allMatch(NodeConditions::isDraining)) {
            return "";
        }
        // Another node may be drained for good, and must not stand for every step of a round.
        return nodes.stream().max(Comparator.comparingLong(node -> node.getMeta().getVersion())).map(Node::getName)
                .orElse("");
    }
}
