package dev.mure.cli.command.lab.daemon;

import dev.mure.cli.command.lab.fault.Expectation;
import dev.mure.cli.command.lab.fault.NodeCondition;
import dev.mure.cli.command.lab.fault.LabSnapshot;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Table;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.MureProcess;
import dev.mure.node.template.TemplateObject;
import dev.mure.node.template.GoDuration;
import dev.mure.node.template.JsonTreeWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.StringJoiner;

/** Builds the responses of a lab, as text and as JSON. */
public final class LabReport {
    private LabReport() {}

    static LabResponse welcome(LocalCluster cluster) {
        String certificate = cluster.certificate().toString();
        String logs = cluster.folder().resolve("logs").toString();
        List<String> nodes = cluster.processes().stream().map(MureProcess::name).toList();
        return LabResponse.of(
                """
                The lab is ready: %s.
                gRPC:         %s
                Certificate:  %s
                Logs:         %s
                Images:       web:1, web:2, web:3, web:broken

                For the other commands of mure:

                    export MURE_HOST=%s
                """.formatted(String.join(",", nodes), String.join(",", cluster.endpoints()), certificate, logs,
                        cluster.hosts()),
                new TemplateObject().put("nodes", nodes).put("endpoints", cluster.endpoints()).put("certificate", certificate)
                        .put("host", cluster.hosts()).put("logs", logs)
                        .put("images", cluster.folder().resolve("images").toString())
                        .put("pid", ProcessHandle.current().pid()));
    }

    /**
     * Builds the response to a stop.
     *
     * @param wasRunning true if a lab was running
     */
    public static LabResponse stopped(boolean ran) {
        return LabResponse.of(ran ? "The lab is stopped and removed.\n" : "No such lab runs.\n",
                new TemplateObject().put("stopped", ran));
    }

    static LabResponse done(String what, List<String> names, List<NodeCondition> nodes) {
        List<String> expected = Expectation.of(nodes).stream().map(Expectation::text).toList();
        return LabResponse.of(what + " You should see:\n  " + String.join("\n  ", expected) + "\n",
                new TemplateObject().put("done", what).put("nodes", names).put("expected", expected));
    }

    static LabResponse status(List<NodeCondition> nodes, LabSnapshot sight, Instant now) {
        Table table = new Table().row("NODE", "PROCESS", "SHOWN AS", "FAULTS");
        nodes.forEach(node -> table.row(node.name(), word(node.life()), shown(node, sight), faults(node)));
        Table seen = new Table().row("SEEN", "EXPECTED");
        List<Expectation> expected = Expectation.of(nodes);
        expected.forEach(one -> seen.row(one.seenIn().test(sight) ? "yes" : "no", one.text()));
        String unseen = expected.stream().filter(one -> !one.seenIn().test(sight)).map(Expectation::text).findFirst()
                .orElse("");
        return new LabResponse(summary(sight, now) + "\n" + table.print() + "\n" + seen.print(),
                JsonTreeWriter.compact(document(nodes, sight, expected).put("asExpected", unseen.isEmpty())) + "\n", unseen);
    }

    private static String summary(LabSnapshot sight, Instant now) {
        LabSnapshot.Writes writes = sight.writes();
        String leader = sight.leader().map(one -> one.name() + " for "
                + HumanDuration.print(Duration.between(one.since(), now)).toLowerCase(Locale.ROOT) + ", term "
                + one.term()).orElse("none");
        return "Leader:  " + leader + "\nWrites:  " + writes.acknowledged() + " acknowledged, " + writes.lost()
                + " lost; longest wait since the last fault "
                + GoDuration.print(writes.longestWait().truncatedTo(ChronoUnit.MILLIS)) + "\n";
    }

    private static TemplateObject document(List<NodeCondition> nodes, LabSnapshot sight, List<Expectation> expected) {
        return new TemplateObject()
                .put("leader", sight.leader().map(leader -> new TemplateObject().put("name", leader.name())
                        .put("term", leader.term()).put("since", leader.since().toString())).orElse(null))
                .put("writes",
                        new TemplateObject().put("acknowledged", sight.writes().acknowledged())
                                .put("lost", sight.writes().lost())
                                .put("longestWaitMillis", sight.writes().longestWait().toMillis()))
                .put("nodes",
                        nodes.stream()
                                .map(node -> new TemplateObject().put("name", node.name()).put("process", word(node.life()))
                                        .put("shownAs", shown(node, sight)).put("cutFrom", List.copyOf(node.cutFrom()))
                                        .put("clockSeconds", node.clock().toSeconds()).put("diskFull", node.diskFull()))
                                .toList())
                .put("expected", expected.stream()
                        .map(one -> new TemplateObject().put("text", one.text()).put("seen", one.seenIn().test(sight)))
                        .toList());
    }

    private static String shown(NodeCondition node, LabSnapshot sight) {
        return Optional.ofNullable(sight.shown().get(node.name())).map(LabReport::word).orElse("unknown");
    }

    private static String faults(NodeCondition node) {
        StringJoiner faults = new StringJoiner("; ");
        if (!node.cutFrom().isEmpty()) {
            faults.add("cut from " + String.join(",", node.cutFrom()));
        }
        if (!node.clock().isZero()) {
            faults.add("clock " + offset(node.clock()));
        }
        if (node.diskFull()) {
            faults.add("disk full");
        }
        return faults.toString();
    }

    static String offset(Duration offset) {
        return (offset.isNegative() ? "" : "+") + GoDuration.print(offset);
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
