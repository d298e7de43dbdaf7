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
        return FlagSpecs.command("[OPTIONS] SERVICE", "Follow the progress of a rollout until it ends.", "",
                "Exits with 0 if it completed, 10 if it is paused, 11 if it was rolled back, 12 if the rollback"
                        + " failed too, 13 if it made no progress.")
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
