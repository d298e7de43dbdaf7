package dev.mure.cli.command.importing;

import dev.mure.cli.command.importing.plan.ServiceMove;
import dev.mure.cli.command.importing.plan.SwarmInventory;
import dev.mure.cli.format.Table;
import dev.mure.docker.PortEntry;
import dev.mure.docker.swarm.SwarmNetwork;
import dev.mure.v1.PortConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Formats an import plan as human-readable text. */
final class ImportPlanText {

    private ImportPlanText() {}

    /** Returns a table with one row per service, followed by the reason for each multi-service step, and the notes. */
    static String of(SwarmInventory swarm, List<List<ServiceMove>> steps, List<String> notes) {
        Table table = new Table().row("STEP", "SERVICE", "TASKS", "NODES", "PORTS", "VOLUMES");
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < steps.size(); i++) {
            List<ServiceMove> step = steps.get(i);
            for (ServiceMove move : step) {
                table.row(Integer.toString(i + 1), move.service().name(), Integer.toString(move.nodeIds().size()),
                        move.nodeNames(),
                        formatPorts(move), String.join(", ", move.volumes()));
            }
            if (step.size() > 1) {
                lines.add("step " + (i + 1) + " moves these together, because networks can't span the swarm and Mure: "
                        + swarm.overlaysOf(ServiceMove.services(step)).stream().map(SwarmNetwork::name)
                                .collect(Collectors.joining(", ")));
            }
        }
        lines.addAll(notes);
        return (steps.isEmpty() ? "" : table.print() + '\n')
                + lines.stream().map(line -> "- " + line + '\n').collect(Collectors.joining())
                + (lines.isEmpty() ? "" : "\n");
    }

    /** Returns the heading printed above the progress of a step. */
    static String heading(int number, int steps, List<ServiceMove> moves) {
        return "step " + number + " of " + steps + ": "
                + moves.stream().map(move -> move.service().name()).collect(Collectors.joining(", ")) + '\n';
    }

    private static String formatPorts(ServiceMove move) {
        return PortEntry.of(move.service().spec()).stream().filter(port -> port.published() != 0)
                .map(port -> port.published() + (port.protocol() == PortConfig.Protocol.UDP ? "/udp" : ""))
                .collect(Collectors.joining(", "));
    }
}
