package dev.mure.cli.command.rollout;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.ChangeFollower;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.ConvergenceGoal;
import dev.mure.v1.Rollout;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure rollout watch}. */
final class RolloutWatch implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] SERVICE", "Show a rollout as it goes on, until it ends.", "",
                "Ends with 0 when it completed, 10 when it is paused, 11 when it was rolled back, 12 when the rollback failed"
                        + " too, 13 when it made no progress.")
                .flag("-q", "--quiet", "Print no progress.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String service = invocation.flags().onlyArgument("SERVICE");
        LatestRollout latest = LatestRollout.fetch(invocation, service);
        Rollout rollout = latest.view().getRollout();
        invocation.out().append(service + ": revision " + rollout.getFromRevision() + " -> "
                + rollout.getToRevision() + "\n");
        return ChangeFollower.follow(invocation, service, rollout.getServiceId(), latest.index(),
                new ConvergenceGoal.RolloutFinished());
    }
}
