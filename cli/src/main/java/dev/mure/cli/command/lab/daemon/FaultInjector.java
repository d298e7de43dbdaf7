package dev.mure.cli.command.lab.daemon;

import dev.mure.cli.command.lab.fault.Expectation;
import dev.mure.cli.command.lab.fault.FaultAction;
import dev.mure.cli.command.lab.fault.NodeCondition;
import dev.mure.cli.command.lab.fault.NodeCondition.Life;
import dev.mure.cli.command.lab.fault.LabSnapshot;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.lab.LabFailure;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.Polling;
import dev.mure.node.template.GoDuration;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Injects faults into a cluster, one at a time, and compares the observed state with the expected state. */
final class FaultInjector {
    /** Maximum time to wait for an election in progress when a fault targets the leader. */
    private static final Duration ELECTION = Duration.ofSeconds(30);

    private final LocalCluster cluster;
    private final List<LabNode> nodes;
    private final LeaderProbe lookout;
    private final WriteProbe witness;

    FaultInjector(LocalCluster cluster) {
        this.cluster = cluster;
        this.nodes = cluster.processes().stream().map(process -> new LabNode(cluster, process)).toList();
        this.lookout = new LeaderProbe(cluster);
        this.witness = WriteProbe.start(cluster, this::conditions);
    }

    private List<NodeCondition> conditions() {
        return nodes.stream().map(LabNode::condition).toList();
    }

    synchronized LabResponse status() {
        boolean writable = witness.write();
        LeaderProbe.View view = lookout.look(conditions());
        return LabReport.status(conditions(), new LabSnapshot(view.leader(), view.shown(), writable, witness.writes()),
                Instant.now());
    }

    /** Rejects a fault that this lab can never inject, whatever its current state. */
    synchronized void check(FaultAction fault) {
        List<LabNode> named = Stream.concat(fault.nodes().stream(), fault.others().stream())
                .filter(word -> !isRole(word)).map(this::node).toList();
        if (fault.kind() == FaultAction.Kind.CLOCK) {
            var _ = cluster.clock(nodes.getFirst().name());
        }
        if (fault.kind() == FaultAction.Kind.DISK_FULL) {
            require(named, node -> node.condition().manager(),
                    "is an agent: only managers have disks that can be filled");
            try {
                var _ = cluster.disk(cluster.managers().getFirst());
            } catch (LabFailure e) {
                throw refusal(
                        "disk-full needs root, who may mount a small disk for each manager: run 'mure lab start' and this with sudo");
            }
        }
    }

    synchronized LabResponse apply(FaultAction fault) {
        check(fault);
        List<LabNode> these = resolve(fault.nodes());
        List<LabNode> those = resolve(fault.others());
        if (fault.kind() == FaultAction.Kind.CLOCK || conditions().stream().anyMatch(node -> !node.clock().isZero())) {
            // Probe now, while the leader still has the clock with which it recorded its election.
            var _ = lookout.look(conditions());
        }
        LabResponse answer = switch (fault.kind()) {
            case KILL -> hurt(these, LabNode::kill, "Killed %s.");
            case PAUSE -> hurt(these, node -> node.pause(fault.time()),
                    "Paused %s " + (fault.time().isZero()
                            ? "until 'heal'."
                            : "for " + GoDuration.print(fault.time()) + "."));
            case DISK_FULL -> hurt(these, LabNode::fillDisk, "Filled the disk of %s.");
            case CLOCK -> each(these, node -> node.setClock(fault.time()),
                    "Set the clock of %s to " + LabReport.offset(fault.time()) + ".");
            case CUT ->
                    cut(these, those.isEmpty() ? nodes.stream().filter(node -> !these.contains(node)).toList() : those);
            case HEAL -> heal();
            case RESTART -> restart(these.isEmpty() ? dead() : these);
        };
        witness.attend();
        return answer;
    }

    private LabResponse hurt(List<LabNode> these, Consumer<LabNode> action, String told) {
        require(these, LabNode::isAlive, "is dead: 'mure lab restart' starts it");
        return each(these, action, told);
    }

    private LabResponse each(List<LabNode> these, Consumer<LabNode> action, String told) {
        these.forEach(action);
        return LabReport.done(told.formatted(String.join(",", names(these))), names(these), conditions());
    }

    private LabResponse cut(List<LabNode> these, List<LabNode> those) {
        require(these, node -> !those.contains(node), "is on both sides of the cut");
        if (those.isEmpty()) {
            throw refusal("no node is left for the other side of the cut");
        }
        if (Stream.concat(these.stream(), those.stream()).noneMatch(node -> node.condition().manager())) {
            throw refusal(
                    "a cut needs a manager on one side: the agents of a lab share this machine's published ports");
        }
        cluster.cut(names(these), names(those));
        those.forEach(node -> node.wasCutFrom(names(these)));
        return each(these, node -> node.wasCutFrom(names(those)),
                "Cut %s from " + String.join(",", names(those)) + ".");
    }

    private LabResponse heal() {
        cluster.heal();
        return each(nodes, LabNode::heal,
                dead().isEmpty() ? "Healed." : "Healed; 'mure lab restart' starts those that are dead.");
    }

    private LabResponse restart(List<LabNode> these) {
        require(these, node -> !node.condition().diskFull(),
                "does not start on a full disk: 'mure lab heal' makes room");
        return each(these, LabNode::restart, these.isEmpty() ? "Nobody is dead." : "Started %s again.");
    }

    private List<LabNode> dead() {
        return nodes.stream().filter(node -> !node.isAlive()).toList();
    }

    /** Resolves node names and roles to nodes. Each occurrence of {@code follower} selects a different follower. */
    private List<LabNode> resolve(List<String> words) {
        String leader = words.stream().anyMatch(FaultInjector::isRole) ? leader() : "";
        Set<String> names = new LinkedHashSet<>();
        for (String word : words) {
            names.add(switch (word) {
                case FaultAction.LEADER -> leader;
                case FaultAction.FOLLOWER -> conditions().stream()
                        .filter(node -> node.manager() && node.life() == Life.RUNNING
                                && !node.cutFrom().contains(leader))
                        .map(NodeCondition::name)
                        .filter(name -> !name.equals(leader) && !names.contains(name) && !words.contains(name))
                        .findFirst().orElseThrow(() -> refusal("too few managers follow " + leader));
                default -> word;
            });
        }
        return names.stream().map(this::node).toList();
    }

    private String leader() {
        if (Expectation.candidates(conditions()).isEmpty()) {
            throw refusal("nobody can lead now: name a node, or see 'mure lab status'");
        }
        return Polling.untilPresent("a leader", ELECTION, () -> lookout.look(conditions()).leader()).name();
    }

    private static boolean isRole(String word) {
        return word.equals(FaultAction.LEADER) || word.equals(FaultAction.FOLLOWER);
    }

    private LabNode node(String name) {
        return nodes.stream().filter(node -> node.name().equals(name)).findFirst()
                .orElseThrow(() -> refusal("no node " + name + ": this lab has " + String.join(",", names(nodes))));
    }

    private static List<String> names(List<LabNode> nodes) {
        return nodes.stream().map(LabNode::name).toList();
    }

    private static void require(List<LabNode> nodes, Predicate<LabNode> condition, String otherwise) {
        for (LabNode node : nodes) {
            if (!condition.test(node)) {
                throw refusal(node.name() + " " + otherwise);
            }
        }
    }

    private static CommandException refusal(String line) {
        return new CommandException(ExitCode.FAILURE, line);
    }
}
