package dev.mure.cli.command.lab.daemon;

import dev.mure.cli.command.lab.fault.Expectation;
import dev.mure.cli.command.lab.fault.LabSnapshot;
import dev.mure.cli.command.lab.fault.NodeCondition;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Table;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.MureProcess;
import dev.mure.node.template.GoDuration;
import dev.mure.node.template.JsonTreeWriter;
import dev.mure.node.template.TemplateObject;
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

    static LabResponse welcome(ClusterHarness cluster) {
        String certificate = cluster.certificate().toString();
        String logs = cluster.directory().resolve("logs").toString();
        List<String> nodes = cluster.processes().stream().map(MureProcess::name).toList();
        return LabResponse.of(
                """
                The lab is ready: %s.
                gRPC:         %s
                Certificate:  %s
                Logs:         %s
                Images:       web:1, web:2, web:3, web:broken, web:flaky, web:erring
                Domains:      HTTP on 127.0.0.1:%d, HTTPS on 127.0.0.1:%d

                To use it with other mure commands:

                    export MURE_HOST=%s
                """.formatted(String.join(",", nodes), String.join(",", cluster.endpoints()), certificate, logs,
                        cluster.httpPort(), cluster.httpsPort(), cluster.hosts()),
                new TemplateObject().put("nodes", nodes).put("endpoints", cluster.endpoints())
                        .put("certificate", certificate)
                        .put("host", cluster.hosts()).put("logs", logs)
                        .put("images", cluster.directory().resolve("images").toString())
                        .put("httpPort", cluster.httpPort()).put("httpsPort", cluster.httpsPort())
                        .put("pid", ProcessHandle.current().pid()));
    }

    /**
     * Builds the response to a stop.
     *
     * @param wasRunning true if a lab was running
     */
    public static LabResponse stopped(boolean wasRunning) {
        return LabResponse.of(wasRunning ? "The lab is stopped and removed.\n" : "No such lab is running.\n",
                new TemplateObject().put("stopped", wasRunning));
    }

    static LabResponse faultApplied(String message, List<String> names, List<NodeCondition> nodes) {
        List<String> expected = Expectation.of(nodes).stream().map(Expectation::text).toList();
        return LabResponse.of(message + " You should see:\n  " + String.join("\n  ", expected) + "\n",
                new TemplateObject().put("done", message).put("nodes", names).put("expected", expected));
    }

    static LabResponse status(List<NodeCondition> nodes, LabSnapshot snapshot, Instant now) {
        Table table = new Table().row("NODE", "PROCESS", "SHOWN AS", "FAULTS");
        nodes.forEach(node -> table.row(node.name(), lowerCaseName(node.runState()), reportedStatus(node, snapshot),
                formatFaults(node)));
        Table expectationTable = new Table().row("SEEN", "EXPECTED");
        List<Expectation> expected = Expectation.of(nodes);
        expected.forEach(item -> expectationTable.row(item.condition().test(snapshot) ? "yes" : "no", item.text()));
        String unmetExpectation =
                expected.stream().filter(item -> !item.condition().test(snapshot)).map(Expectation::text).findFirst()
                        .orElse("");
        return new LabResponse(summary(snapshot, now) + "\n" + table.print() + "\n" + expectationTable.print(),
                JsonTreeWriter.compact(
                        document(nodes, snapshot, expected).put("asExpected", unmetExpectation.isEmpty())) + "\n",
                unmetExpectation);
    }

    private static String summary(LabSnapshot snapshot, Instant now) {
        LabSnapshot.Writes writes = snapshot.writes();
        String leader = snapshot.leader().map(item -> item.name() + " for "
                + HumanDuration.print(Duration.between(item.since(), now)).toLowerCase(Locale.ROOT) + ", term "
                + item.term()).orElse("none");
        return "Leader:  " + leader + "\nWrites:  " + writes.acknowledged() + " acknowledged, " + writes.lost()
                + " lost; longest wait since the last fault "
                + GoDuration.format(writes.longestWait().truncatedTo(ChronoUnit.MILLIS)) + "\n";
    }

    private static TemplateObject document(List<NodeCondition> nodes, LabSnapshot snapshot,
            List<Expectation> expected) {
        return new TemplateObject()
                .put("leader", snapshot.leader().map(leader -> new TemplateObject().put("name", leader.name())
                        .put("term", leader.term()).put("since", leader.since().toString())).orElse(null))
                .put("writes",
                        new TemplateObject().put("acknowledged", snapshot.writes().acknowledged())
                                .put("lost", snapshot.writes().lost())
                                .put("longestWaitMillis", snapshot.writes().longestWait().toMillis()))
                .put("nodes",
                        nodes.stream()
                                .map(node -> new TemplateObject().put("name", node.name())
                                        .put("process", lowerCaseName(node.runState()))
                                        .put("shownAs", reportedStatus(node, snapshot))
                                        .put("cutFrom", List.copyOf(node.cutFrom()))
                                        .put("clockSeconds", node.clockOffset().toSeconds())
                                        .put("diskFull", node.diskFull())
                                        .put("clone", lowerCaseName(node.cloneState())))
                                .toList())
                .put("expected", expected.stream()
                        .map(item -> new TemplateObject().put("text", item.text()).put("seen",
                                item.condition().test(snapshot)))
                        .toList());
    }

    private static String reportedStatus(NodeCondition node, LabSnapshot snapshot) {
        return Optional.ofNullable(snapshot.statuses().get(node.name())).map(LabReport::lowerCaseName)
                .orElse("unknown");
    }

    private static String formatFaults(NodeCondition node) {
        StringJoiner faults = new StringJoiner("; ");
        if (!node.cutFrom().isEmpty()) {
            faults.add("cut from " + String.join(",", node.cutFrom()));
        }
        if (!node.clockOffset().isZero()) {
            faults.add("clock " + formatOffset(node.clockOffset()));
        }
        if (node.diskFull()) {
            faults.add("disk full");
        }
        if (node.lossyRestore()) {
            faults.add("restored");
        }
        if (node.cloneState() != NodeCondition.CloneState.NONE) {
            faults.add("clone " + lowerCaseName(node.cloneState()));
        }
        return faults.toString();
    }

    static String formatOffset(Duration offset) {
        return (offset.isNegative() ? "" : "+") + GoDuration.format(offset);
    }

    private static String lowerCaseName(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
