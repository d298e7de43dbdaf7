package dev.mure.cli.command.node;

import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Table;
import dev.mure.docker.DockerText;
import dev.mure.v1.PlanNodeUpdateResponse;
import dev.mure.v1.PlannedDeparture;
import dev.mure.v1.PlannedDeparture.Fate;

/** Formats the plan of a node update as human-readable text: the outcome for each of the node's tasks. */
final class NodePlanText {
    private NodePlanText() {}

    static String print(String node, PlanNodeUpdateResponse plan) {
        if (plan.getTasksCount() == 0) {
            return "No task would have to leave " + node + ".\n";
        }
        Table table = new Table().row("TASK", "WOULD");
        for (PlannedDeparture task : plan.getTasksList()) {
            table.row(task.getName(), describeOutcome(task));
        }
        StringBuilder text = new StringBuilder()
                .append(plan.getTasksCount() + (plan.getTasksCount() == 1 ? " task" : " tasks"))
                .append(" would have to leave " + node + ".\n\n")
                .append(table.print());
        if (plan.hasEstimate() && countBlocked(plan) < plan.getTasksCount()) {
            text.append("\nEstimated time: " + HumanDuration.about(DockerText.of(plan.getEstimate())) + "\n");
        }
        return text.toString();
    }

    /** Counts the tasks that could not be placed on another node. */
    static int countBlocked(PlanNodeUpdateResponse plan) {
        int blocked = 0;
        for (PlannedDeparture task : plan.getTasksList()) {
            blocked += task.getFate() == Fate.STAYS || task.getFate() == Fate.STRANDED ? 1 : 0;
        }
        return blocked;
    }

    private static String describeOutcome(PlannedDeparture task) {
        return switch (task.getFate()) {
            case MOVES -> "move to " + task.getToNodeName();
            case ENDS -> "stop, and need no successor";
            case FINISHES -> "finish there first: it is a running job";
            case STAYS -> "stay: " + task.getReason();
            case STRANDED -> "stop, and nothing would run in its place: " + task.getReason();
            case FATE_UNSPECIFIED, UNRECOGNIZED -> "leave later than the plan looks ahead";
        };
    }
}
