package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.RollBackStackRequest;
import dev.mure.v1.RollBackStackResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure stack rollback}. */
final class StackRollback implements Command {
    @Override
    public CommandSpec spec() {
        return StackFollower.declare(FlagSpecs.command("[OPTIONS] STACK",
                "Roll back the last deployment of a stack, all services in parallel.", "",
                "New services are removed, and removed services are restored. Named volumes and the effects of jobs"
                        + " are kept. Waits for running jobs to finish."))
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String stack = invocation.flags().onlyArgument("STACK");
        RollBackStackResponse response = invocation.client()
                .call(RollBackStackRequest.newBuilder().setRequest(invocation.newRequestId(0)).setStack(stack).build(),
                        RollBackStackResponse.getDefaultInstance());
        if (!invocation.flags().isSet("--quiet") && response.getTargetsCount() > 0) {
            invocation.out().append("Targets of the rollback:\n");
            for (String target : response.getTargetsList()) {
                invocation.out().append("  " + target + "\n");
            }
        }
        return new StackFollower(invocation, stack).followRollback(response.getRolloutIndex());
    }
}
