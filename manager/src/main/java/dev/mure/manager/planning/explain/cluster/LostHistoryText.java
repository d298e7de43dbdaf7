package dev.mure.manager.planning.explain.cluster;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Describes lost history, and the ways on. */
final class LostHistoryText {

    private static final int MAX_NAMES = 6;
    private static final String PLAN_COMMAND = "mure swarm accept-loss --plan";
    private static final String PROCEDURE = "'History was lost' in the on-call guide";

    /** Also applies to a task that waits for a held node. */
    static final Advice ACCEPT = new Advice(
            "see what accepting the loss would stop, then run this without --plan", PLAN_COMMAND);

    private LostHistoryText() {}

    /** Nodes have applied entries that the cluster lacks. */
    static Cause cause(LostHistory lost) {
        return new Cause(ProblemKind.HISTORY_LOST, Urgency.URGENCY_BROKEN, summary(lost), () -> advice(lost))
                .addDetails(() -> details(lost))
                .setSince(lost.nodes().stream().filter(DivergedNode::hasSince).map(DivergedNode::getSince)
                        .min(Timestamps.comparator()));
    }

    private static String summary(LostHistory lost) {
        if (lost.undecidedSelf().isPresent()) {
            return "history was lost: managers have conflicting changes, and none is known to have the newest state";
        }
        return lost.prevailingManager()
                .map(other -> "history was lost: this manager has committed changes that " + other
                        + " lacks, and takes no part in the cluster")
                .orElse("history was lost: nodes have committed changes that the cluster lacks, as after reverting"
                        + " managers to a snapshot");
    }

    private static List<String> details(LostHistory lost) {
        List<String> details = new ArrayList<>();
        if (!lost.agents().isEmpty()) {
            details.add("agents that keep their tasks and get no new ones: " + names(lost.agents()));
        }
        if (lost.undecidedSelf().isPresent()) {
            details.add(position(lost.undecidedSelf().get()) + " (this manager)");
            lost.remainingManagers().forEach(manager -> details.add(position(manager)));
            details.add("a higher index does not mean that a manager has the others' changes");
            return details;
        }
        if (!lost.remainingManagers().isEmpty()) {
            details.add("managers that keep their data and are not online: " + names(lost.remainingManagers()));
        }
        Optional<DivergedNode> newest = lost.newestManager();
        if (newest.isEmpty()) {
            details.add("no manager is known to have the lost changes; start any that is off before you accept");
            return details;
        }
        List<DivergedNode> newer =
                lost.agents().stream().filter(agent -> LostHistory.BY_POSITION.compare(agent, newest.get()) > 0)
                        .toList();
        if (lost.prevailingManager().isEmpty()) {
            details.add(newest.get().getNodeName() + " has the newest state"
                    + (newer.isEmpty() ? "" : ", but lacks some of the changes on " + names(newer)));
        }
        return details;
    }

    private static Advice advice(LostHistory lost) {
        if (lost.prevailingManager().isPresent()) {
            return new Advice("on " + lost.prevailingManager().get() + ", see the ways on", "mure explain");
        }
        if (lost.undecidedSelf().isPresent()) {
            return new Advice("start every manager that is off; if this remains, run this on each manager,"
                    + " and accept the loss on the one whose state you want to keep (" + PROCEDURE + ")",
                    "mure service ls --stale");
        }
        return lost.newestManager()
                .map(newest -> new Advice("stop all managers and run 'mure manager recover"
                        + " --force-new-cluster' on " + newest.getNodeName() + " (" + PROCEDURE + "), or "
                        + ACCEPT.text(), PLAN_COMMAND))
                .orElse(ACCEPT);
    }

    private static String position(DivergedNode manager) {
        return manager.getNodeName() + " is at index " + manager.getPosition().getIndex();
    }

    private static String names(List<DivergedNode> nodes) {
        String shown = nodes.stream().limit(MAX_NAMES).map(DivergedNode::getNodeName).collect(Collectors.joining(", "));
        return nodes.size() > MAX_NAMES ? shown + " and " + (nodes.size() - MAX_NAMES) + " more" : shown;
    }
}
