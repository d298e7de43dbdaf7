package dev.mure.cli.command.rollout;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.plan.RolloutPlan;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.AbortRollout;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.ControlRolloutResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure rollout abort}. */
final class RolloutAbort implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs
                .command("[OPTIONS] SERVICE", "Abort a rollout and roll back to the last revision that worked.", "",
                        "Uses the service's rollback policy; 'rollout watch' shows the progress.")
                .flag("--plan", RolloutPlan.HELP).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String service = invocation.flags().onlyArgument("SERVICE");
        ControlRolloutRequest.Builder abort =
                ControlRolloutRequest.newBuilder().setAbort(AbortRollout.getDefaultInstance());
        if (invocation.flags().isSet("--plan")) {
            return RolloutControlCommand.plan(invocation, service, abort);
        }
        ControlRolloutResponse response = RolloutControlCommand.send(invocation, service, abort);
        invocation.out().append(service + " is rolling back to revision " + response.getRevision() + "\n");
        return ExitCode.OK;
    }
}
