package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.format.Table;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.AcceptLostHistoryRequest;
import dev.mure.v1.AcceptLostHistoryResponse;
import dev.mure.v1.AffectedTask;
import dev.mure.v1.LostHistoryPlan;
import dev.mure.v1.PlanLostHistoryRequest;
import dev.mure.v1.PlanLostHistoryResponse;
import java.time.Duration;
import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm accept-loss}. */
final class SwarmAcceptLoss implements Command {

    /** Diverged managers may have to copy the state and restart before there is a leader. */
    private static final Duration QUORUM_TIME = Duration.ofSeconds(45);

    @Override
    public CommandSpec spec() {
        return FlagSpecs
                .command("[OPTIONS]", "Give up changes that were lost when managers were reverted to a snapshot.", "",
                        "Agents that have such changes follow the cluster again, which stops or replaces their newer"
                                + " tasks. Managers that have them set their data aside and copy the cluster's state."
                                + " 'mure explain' shows whether the changes can be recovered instead.")
                .plan("Dry run: list the tasks that would be stopped or replaced.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        if (PlanFlags.isPlan(flags)) {
            LostHistoryPlan plan = invocation.client()
                    .call(PlanLostHistoryRequest.getDefaultInstance(), PlanLostHistoryResponse.getDefaultInstance())
                    .getPlan();
            invocation.out().append(describe(plan, "would"));
            return PlanFlags.exitCode(flags, true); // Without a loss, the plan is refused.
        }
        LostHistoryPlan plan = invocation.client()
                .call(AcceptLostHistoryRequest.newBuilder().setRequest(invocation.newRequestId(0)).build(),
                        AcceptLostHistoryResponse.getDefaultInstance(), QUORUM_TIME)
                .getPlan();
        invocation.out().append("The loss is accepted.\n").append(describe(plan, "will"));
        return ExitCode.OK;
    }

    private static String describe(LostHistoryPlan plan, String verb) {
        StringBuilder text = new StringBuilder();
        int count = plan.getTasksCount();
        if (count == 0) {
            text.append("No known task ").append(verb).append(" be stopped or replaced.\n");
        } else {
            Table table = new Table().row("TASK", "NODE", "IMAGE", verb.toUpperCase(Locale.ROOT));
            for (AffectedTask task : plan.getTasksList()) {
                table.row(task.getName().isEmpty() ? task.getTaskId() : task.getName(), task.getNodeName(),
                        task.getImage(), outcome(task));
            }
            text.append(count).append(count == 1 ? " task " : " tasks ").append(verb)
                    .append(" be stopped or replaced.\n\n").append(table.print()).append('\n');
        }
        if (plan.getManagerNamesCount() > 0) {
            text.append("Managers that ").append(verb).append(" set their data aside and join again: ")
                    .append(String.join(", ", plan.getManagerNamesList())).append('\n');
        }
        if (plan.getSilentNodeNamesCount() > 0) {
            text.append("Nodes that have not reported their tasks: ")
                    .append(String.join(", ", plan.getSilentNodeNamesList())).append('\n');
        }
        return text.toString();
    }

    private static String outcome(AffectedTask task) {
        if (!task.getReplacementImage().isEmpty()) {
            return "be replaced, with " + task.getReplacementImage();
        }
        return task.getName().isEmpty() ? "stop; its agent does not know its service" : "stop";
    }
}
