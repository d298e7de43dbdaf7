package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.ChangeFollower;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.command.plan.RolloutPlan;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.RestartSlotRequest;
import dev.mure.v1.RestartSlotResponse;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service restart}. */
final class ServiceRestart implements Command {

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] SERVICE[.SLOT]",
                "Replace each task of a service, or the task of one slot, with an identical one.", "",
                "For a service, the same as 'service update --force': it follows the update policy, keeps the image's"
                        + " digest, and has the same exit codes. A job runs again.",
                "", "A slot such as web.2 restarts in the update order and within the disruption budget, without a new"
                        + " revision.")
                .plan(RolloutPlan.HELP)
                .value(PlanFlags.TOKEN, "TOKEN", PlanFlags.TOKEN_HELP)
                .flag("-d", "--detach", "Do not wait for the service to converge.")
                .flag("-q", "--quiet", "Print no progress.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String target = invocation.flags().onlyArgument("SERVICE");
        // The name of a service has no dot.
        int dot = target.indexOf('.');
        if (dot < 0) {
            return new ServiceUpdate().run(invocation.withFlag("--force"));
        }
        RestartSlotRequest.Builder request =
                RestartSlotRequest.newBuilder().setSlot(target).setPlanToken(PlanFlags.token(invocation.flags()));
        if (PlanFlags.isPlan(invocation.flags())) {
            return RolloutPlan.showBrief(invocation, PlanRolloutRequest.newBuilder().setRestart(request),
                    "The task of " + target + " would be replaced by an identical one.");
        }
        RestartSlotResponse restart = invocation.client().call(request.setRequest(invocation.newRequestId(0)).build(),
                RestartSlotResponse.getDefaultInstance());
        if (restart.getUnchanged()) {
            invocation.warn(List.of(target + " is getting a new task already"));
        }
        invocation.out().append(target).append('\n');
        return ChangeFollower.follow(invocation, target.substring(0, dot), restart.getServiceId(), restart.getIndex(),
                restart.getGoal());
    }
}
