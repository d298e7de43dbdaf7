package dev.mure.manager.planning.explain.cluster;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.state.history.StateComparison;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Node;
import dev.mure.v1.StateDifference;
import dev.mure.v1.Urgency;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Describes a confirmed difference between the managers' states, and the steps that replace the wrong ones. */
final class StateDifferenceCauses {

    private static final String PROCEDURE = "('Managers disagree' in the on-call guide)";

    /** The names of all managers, sorted. */
    private final List<String> all;
    /** The names of the managers with equal states, the largest group first. */
    private final List<List<String>> groups;

    private StateDifferenceCauses(Map<String, String> names, StateDifference difference) {
        all = names.values().stream().sorted().toList();
        groups = difference.getGroupsList().stream()
                .map(group -> names.entrySet().stream()
                        .filter(name -> group.getRaftPeerIdsList().contains(name.getKey()))
                        .map(Map.Entry::getValue).sorted().toList())
                .sorted(Comparator.<List<String>>comparingInt(List::size).reversed().thenComparing(List::getFirst))
                .toList();
    }

    /** Ignores former managers, so that the report ends with the demotion of the last one that differs. */
    static Optional<Cause> of(ClusterState state, StateDifference difference) {
        if (!difference.getConfirmed()) {
            return Optional.empty();
        }
        Map<String, String> names = state.nodes().stream().filter(Node::hasManager)
                .collect(toMap(node -> node.getManager().getRaftPeerId(), node -> NodeReference.of(state, node)));
        return StateComparison.among(difference, names.keySet())
                .map(current -> new StateDifferenceCauses(names, current).cause().setSince(current.getSince()));
    }

    private Cause cause() {
        List<String> largest = groups.getFirst();
        List<String> compared = groups.stream().flatMap(List::stream).sorted().toList();
        List<String> notCompared = without(all, compared);
        List<String> details = notCompared.isEmpty()
                ? List.of()
                : List.of("not compared, because offline, behind or of another version: " + list(notCompared));
        if (largest.size() > all.size() / 2) {
            List<String> minority = without(compared, largest);
            return cause(list(minority) + (minority.size() == 1 ? " disagrees" : " disagree") + " with the majority, "
                    + list(largest), details,
                    new Advice("on " + largest.getFirst() + ", replace the state of " + list(minority)
                            + "; tasks keep running " + PROCEDURE, replace(minority)));
        }
        String summary = "no majority agrees (" + groups.stream().map(StateDifferenceCauses::list)
                .collect(joining(" / ")) + ")";
        if (!notCompared.isEmpty()) {
            return cause(summary, details, new Advice("bring " + list(notCompared)
                    + " online with the leader's version, which may decide it " + PROCEDURE, "mure swarm status"));
        }
        return cause(summary, details,
                new Advice("run this on each manager, and choose the state to keep " + PROCEDURE,
                        "mure service ls --stale", Optional.empty(),
                        groups.stream().map(kept -> "to keep the state of " + list(kept) + ", run on "
                                + kept.getFirst() + ": " + replace(without(all, kept))).toList()));
    }

    private static Cause cause(String summary, List<String> details, Advice advice) {
        return new Cause(ProblemKind.STATES_DIFFER, Urgency.URGENCY_BROKEN, "the managers' states differ: " + summary,
                () -> advice).addDetails(() -> details);
    }

    /** Demotes all before it promotes any, or one of them could be the leader from which another copies its state. */
    private static String replace(List<String> managers) {
        String names = managers.stream().map(ShellQuoting::quote).collect(joining(" "));
        return "mure node demote " + names + " && mure node promote " + names;
    }

    private static List<String> without(List<String> names, List<String> excluded) {
        return names.stream().filter(name -> !excluded.contains(name)).toList();
    }

    private static String list(List<String> names) {
        return String.join(", ", names);
    }
}
