package dev.mure.cli.command.rollout;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.policy.PolicyFlags;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ControlRolloutRequest;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure rollout set}. */
final class RolloutSet implements Command {
    @Override
    public CommandSpec spec() {
        return PolicyFlags.CURRENT
                .declareLimits(FlagSpecs.command("OPTIONS SERVICE", "Change the policy of the rollout in progress.", "",
                        "The service's own policy, which applies to later rollouts, is not changed."))
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String service = flags.onlyArgument("SERVICE");
        if (!PolicyFlags.CURRENT.anyGiven(flags)) {
            throw new CliUsageException("nothing to change: give at least one flag, for example --parallelism 2");
        }
        ControlRolloutRequest.Builder request = ControlRolloutRequest.newBuilder();
        PolicyFlags.CURRENT.apply(flags, request.getSetBuilder());
        return RolloutControlCommand.sendAndConfirm(invocation, service, request, "changed");
    }
}
