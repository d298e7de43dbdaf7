package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.ChangeFollower;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.command.plan.RolloutPlan;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.docker.DockerText;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RollbackServiceResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service rollback}. */
final class ServiceRollback implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] SERVICE", "Roll back a service to an older revision.", "",
                "Without --to, the target is the last stable revision (its rollout completed) that is not rejected"
                        + " (rolled back from, or judged bad). Directly after a manual rollback from a stable"
                        + " revision, it undoes that rollback. Replicas, labels and policies are not changed. Updated"
                        + " secrets and configs stay, unless the target differs only in their content. Exits with 10 if"
                        + " the rollback is paused, 12 if it fails.")
                .value("--to", "REVISION", "Revision to roll back to, as listed by 'service history'.")
                .flag("--keep-content",
                        "Never undo a 'secret update' or 'config update'. The default target is then the last good"
                                + " release, even if such an update was the last change.")
                .plan(RolloutPlan.HELP)
                .flag(PlanFlags.SHOW_VALUES, PlanFlags.SHOW_VALUES_HELP)
                .value(PlanFlags.TOKEN, "TOKEN", PlanFlags.TOKEN_HELP)
                .flag("-d", "--detach", "Do not wait for the service to converge.")
                .flag("-q", "--quiet", "Print no progress.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String service = flags.onlyArgument("SERVICE");
        return rollBack(invocation, service, flags.has("--to") ? flags.positiveNumber("--to") : 0,
                flags.isSet("--keep-content"));
    }

    /**
     * Rolls a service back and follows the rollback; with {@code --plan}, only prints the plan.
     *
     * @param toRevision 0 for the default target
     */
    static ExitCode rollBack(Invocation invocation, String service, long toRevision, boolean keepContent) {
        RollbackServiceRequest.Builder request =
                RollbackServiceRequest.newBuilder().setService(service).setToRevision(toRevision)
                        .setKeepContent(keepContent).setPlanToken(PlanFlags.token(invocation.flags()));
        if (PlanFlags.isPlan(invocation.flags())) {
            return RolloutPlan.show(invocation, service, PlanRolloutRequest.newBuilder().setRollback(request));
        }
        RollbackServiceResponse response = invocation.client()
                .call(request.setRequest(invocation.newRequestId(0)).build(),
                        RollbackServiceResponse.getDefaultInstance());
        invocation.warn(response.getWarningsList());
        invocation.err().flush();
        invocation.out().append(service).append('\n');
        if (response.getUnchanged()) {
            invocation.out()
                    .append("revision " + response.getRevision() + " is already running, nothing was changed\n");
            return ExitCode.OK;
        }
        if (!invocation.flags().isSet("--quiet") || response.getUndoesRollback()) {
            invocation.out().append("rolling back to revision " + response.getRevision()
                    + (response.getImage().isEmpty()
                            ? ""
                            : " (" + ReleaseText.withImage(DockerText.withoutDigest(response.getImage()),
                                    response.getRelease()) + ")")
                    + (response.getUndoesRollback() ? RolloutPlan.UNDOES_ROLLBACK : "") + "\n");
        }
        return ChangeFollower.follow(invocation, service, response.getId(), response.getIndex(),
                UpdateGoals.rollback(response.getRevision()));
    }
}
