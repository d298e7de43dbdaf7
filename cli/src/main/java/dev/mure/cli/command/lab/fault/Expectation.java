package dev.mure.cli.command.lab.fault;

import dev.mure.cli.command.lab.fault.NodeCondition.Life;
import dev.mure.cli.command.lab.fault.LabSnapshot.Shown;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/** An outcome that the user should observe, with the condition that verifies it. */
public record Expectation(String text, Predicate<LabSnapshot> seenIn) {

    /**
     * Derives the expectations from all active faults. Nothing is expected of a node whose status depends on the
     * outcome of an election.
     */
    public static List<Expectation> of(List<NodeCondition> nodes) {
        List<NodeCondition> managers = nodes.stream().filter(NodeCondition::manager).toList();
        List<NodeCondition> candidates = candidates(nodes);
        List<Expectation> all = new ArrayList<>();
        if (candidates.isEmpty()) {
            all.add(new Expectation(
                    "nobody leads and no write is acknowledged: that takes " + majority(managers) + " of "
                            + managers.size() + " managers",
                    sight -> sight.leader().isEmpty() && !sight.writable()));
        } else {
            List<String> names = candidates.stream().map(NodeCondition::name).toList();
            all.add(new Expectation(
                    (names.size() > 1 ? "one of " : "") + String.join(",", names)
                            + " leads and writes are acknowledged",
                    sight -> sight.writable()
                            && sight.leader().filter(leader -> names.contains(leader.name())).isPresent()));
            for (Shown shown : Shown.values()) {
                List<String> which = nodes.stream().filter(node -> isSure(shown, node, managers, candidates))
                        .map(NodeCondition::name).toList();
                if (!which.isEmpty()) {
                    all.add(shownAs(shown, which));
                }
            }
        }
        for (NodeCondition node : nodes) {
            if (node.life() == Life.CRASHED) {
                all.add(new Expectation(node.name() + " does not end by itself", _ -> false));
            } else if ((node.diskFull() && node.life() == Life.ENDED) || writesToFullDisk(node, nodes)) {
                all.add(new Expectation(node.name() + " ends as soon as its log has to grow",
                        _ -> node.life() == Life.ENDED));
            }
        }
        all.add(new Expectation("no acknowledged write is lost", sight -> sight.writes().lost() == 0));
        return all;
    }

    /** Returns the managers that can reach a quorum, and so can become leader. */
    public static List<NodeCondition> candidates(List<NodeCondition> nodes) {
        List<NodeCondition> managers = nodes.stream().filter(NodeCondition::manager).toList();
        return managers.stream().filter(one -> managers.stream().filter(one::reaches).count() >= majority(managers))
                .toList();
    }

    /** True if the manager's disk is full and entries can still be replicated to its log. */
    public static boolean writesToFullDisk(NodeCondition node, List<NodeCondition> nodes) {
        List<NodeCondition> managers = nodes.stream().filter(NodeCondition::manager).toList();
        long heard = managers.stream()
                .filter(other -> other.life() == Life.RUNNING && !node.cutFrom().contains(other.name())).count();
        return node.diskFull() && node.life() == Life.RUNNING && heard >= majority(managers);
    }

    private static int majority(List<NodeCondition> managers) {
        return managers.size() / 2 + 1;
    }

    /**
     * True if the node has this status whichever candidate leads. An agent can be served by any manager that reaches
     * the leader.
     */
    private static boolean isSure(Shown shown, NodeCondition node, List<NodeCondition> managers,
            List<NodeCondition> candidates) {
        Predicate<NodeCondition> heardBy = node.manager()
                ? node::reaches
                : leader -> managers.stream().filter(node::reaches).anyMatch(leader::reaches);
        return switch (shown) {
            case REACHABLE -> node.manager() && candidates.stream().allMatch(heardBy);
            case UNREACHABLE -> node.manager() && candidates.stream().noneMatch(heardBy);
            case READY -> !node.manager() && candidates.stream().allMatch(heardBy);
            case DOWN -> !node.manager() && candidates.stream().noneMatch(heardBy);
        };
    }

    private static Expectation shownAs(Shown shown, List<String> names) {
        return new Expectation(
                String.join(",", names) + (names.size() == 1 ? " is " : " are ")
                        + shown.name().toLowerCase(Locale.ROOT),
                sight -> names.stream().allMatch(name -> sight.shown().get(name) == shown));
    }
}
