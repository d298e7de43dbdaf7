package dev.mure.cli.command.lab.fault;

import dev.mure.cli.command.lab.fault.LabSnapshot.ReportedStatus;
import dev.mure.cli.command.lab.fault.NodeCondition.RunState;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/** An outcome that the user should observe, with the condition that verifies it. */
public record Expectation(String text, Predicate<LabSnapshot> condition) {

    /**
     * Derives the expectations from all active faults. Nothing is expected of a node whose status depends on the
     * outcome of an election.
     */
    public static List<Expectation> of(List<NodeCondition> nodes) {
        if (nodes.stream().anyMatch(NodeCondition::lossyRestore)) {
            return List.of(new Expectation("acknowledged writes may be lost: see 'mure explain'", _ -> true));
        }
        List<NodeCondition> managers = nodes.stream().filter(NodeCondition::manager).toList();
        List<NodeCondition> candidates = candidates(nodes);
        List<Expectation> expectations = new ArrayList<>();
        if (candidates.isEmpty()) {
            expectations.add(new Expectation(
                    "there is no leader and no write is acknowledged: quorum is " + quorum(managers) + " of "
                            + managers.size() + " managers",
                    snapshot -> snapshot.leader().isEmpty() && !snapshot.writable()));
        } else {
            List<String> names = candidates.stream().map(NodeCondition::name).toList();
            expectations.add(new Expectation(
                    (names.size() > 1 ? "one of " : "") + String.join(",", names)
                            + " leads and writes are acknowledged",
                    snapshot -> snapshot.writable()
                            && snapshot.leader().filter(leader -> names.contains(leader.name())).isPresent()));
            for (ReportedStatus status : ReportedStatus.values()) {
                List<String> matching = nodes.stream().filter(node -> isCertain(status, node, managers, candidates))
                        .map(NodeCondition::name).toList();
                if (!matching.isEmpty()) {
                    expectations.add(expectStatus(status, matching));
                }
            }
        }
        for (NodeCondition node : nodes) {
            if (node.manager() && node.cloneState() != NodeCondition.CloneState.NONE && node.isOperational()) {
                expectations.add(new Expectation("the clone of " + node.name() + " exits",
                        _ -> node.cloneState() == NodeCondition.CloneState.EXITED));
            }
            if (node.runState() == RunState.CRASHED) {
                expectations.add(new Expectation(node.name() + " does not exit unexpectedly", _ -> false));
            } else if ((node.diskFull() && node.runState() == RunState.ENDED) || writesToFullDisk(node, nodes)) {
                expectations.add(new Expectation(node.name() + " exits as soon as its log has to grow",
                        _ -> node.runState() == RunState.ENDED));
            }
        }
        expectations.add(new Expectation("no acknowledged write is lost", snapshot -> snapshot.writes().lost() == 0));
        return List.copyOf(expectations);
    }

    /** Returns the managers that can reach a quorum, and so can become leader. */
    public static List<NodeCondition> candidates(List<NodeCondition> nodes) {
        List<NodeCondition> managers = nodes.stream().filter(NodeCondition::manager).toList();
        return managers.stream()
                .filter(manager -> managers.stream().filter(manager::canReach).count() >= quorum(managers))
                .toList();
    }

    /** True if the other managers have a quorum, and so keep every write that the named ones forget. */
    public static boolean hasQuorumWithout(List<String> names, List<NodeCondition> nodes) {
        List<NodeCondition> managers = nodes.stream().filter(NodeCondition::manager).toList();
        List<NodeCondition> others = managers.stream().filter(manager -> !names.contains(manager.name())).toList();
        return others.stream()
                .anyMatch(manager -> others.stream().filter(manager::canReach).count() >= quorum(managers));
    }

    /** True if the manager's disk is full and entries can still be replicated to its log. */
    public static boolean writesToFullDisk(NodeCondition node, List<NodeCondition> nodes) {
        List<NodeCondition> managers = nodes.stream().filter(NodeCondition::manager).toList();
        long reachable = managers.stream()
                .filter(other -> other.runState() == RunState.RUNNING && !node.cutFrom().contains(other.name()))
                .count();
        return node.diskFull() && node.runState() == RunState.RUNNING && reachable >= quorum(managers);
    }

    private static int quorum(List<NodeCondition> managers) {
        return managers.size() / 2 + 1;
    }

    /**
     * True if the node has this status whichever candidate leads. An agent can be served by any manager that reaches
     * the leader.
     */
    private static boolean isCertain(ReportedStatus status, NodeCondition node, List<NodeCondition> managers,
            List<NodeCondition> candidates) {
        Predicate<NodeCondition> reachableFrom = node.manager()
                ? node::canReach
                : leader -> managers.stream().filter(node::canReach).anyMatch(leader::canReach);
        return switch (status) {
            case REACHABLE -> node.manager() && candidates.stream().allMatch(reachableFrom);
            case UNREACHABLE -> node.manager() && candidates.stream().noneMatch(reachableFrom);
            case READY -> !node.manager() && candidates.stream().allMatch(reachableFrom);
            case DOWN -> !node.manager() && node.cloneState() == NodeCondition.CloneState.NONE
                    && candidates.stream().noneMatch(reachableFrom);
        };
    }

    private static Expectation expectStatus(ReportedStatus status, List<String> names) {
        return new Expectation(
                String.join(",", names) + (names.size() == 1 ? " is " : " are ")
                        + status.name().toLowerCase(Locale.ROOT),
                snapshot -> names.stream().allMatch(name -> snapshot.statuses().get(name) == status));
    }
}
