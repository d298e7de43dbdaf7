package dev.mure.cli.command.rollout;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.command.plan.RolloutPlan;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.ControlRolloutResponse;
import dev.mure.v1.PauseRollout;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.PromoteRollout;
import dev.mure.v1.ResumeRollout;
import picocli.CommandLine.Model.CommandSpec;

/**
 * A command that controls a rollout with one request and confirms it in one line: {@code mure rollout pause},
 * {@code promote} and {@code resume}.
 *
 * @param action the request, with only its action set
 * @param confirmation the text printed after the service name
 */
record RolloutControlCommand(String description, String details, ControlRolloutRequest action, String confirmation)
        implements
            Command {

    static Command pause() {
        return new RolloutControlCommand("Pause a rollout.",
                "Once this command returns, no more tasks are replaced. Slots whose old task is already stopping"
                        + " are completed.",
                ControlRolloutRequest.newBuilder().setPause(PauseRollout.getDefaultInstance()).build(), "paused");
    }

    static Command promote() {
        return new RolloutControlCommand("Continue a rollout past its canary and all other stages.",
                "Also overrules a verdict against the new revision, and stops watching its responses after the update."
                        + " Use 'rollout resume' to continue to the next stage only.",
                ControlRolloutRequest.newBuilder().setPromote(PromoteRollout.getDefaultInstance()).build(), "promoted");
    }

    static Command resume() {
        return new RolloutControlCommand("Resume a paused rollout, up to its next stage.",
                "Resets the failure count.",
                ControlRolloutRequest.newBuilder().setResume(ResumeRollout.getDefaultInstance()).build(), "resumed");
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] SERVICE", description, "", details)
                .plan(action.hasPause() ? "Dry run: show whether the rollout would pause." : RolloutPlan.HELP)
                .value(PlanFlags.TOKEN, "TOKEN", PlanFlags.TOKEN_HELP).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String service = invocation.flags().onlyArgument("SERVICE");
        return PlanFlags.isPlan(invocation.flags())
                ? plan(invocation, service, action.toBuilder())
                : sendAndConfirm(invocation, service, action.toBuilder(), confirmation);
    }

    /** Prints the plan for the request without executing it. */
    static ExitCode plan(Invocation invocation, String service, ControlRolloutRequest.Builder action) {
        PlanRolloutRequest.Builder request = PlanRolloutRequest.newBuilder()
                .setControl(action.setService(service).setPlanToken(PlanFlags.token(invocation.flags())));
        return action.hasPause()
                ? RolloutPlan.showBrief(invocation, request, "The rollout of " + service + " would pause.")
                : RolloutPlan.show(invocation, service, request);
    }

    /**
     * Sends the request and prints a confirmation.
     *
     * @param service the service name as the user typed it
     * @param action the request, with only its action set
     * @param confirmation the text printed after the service name
     */
    static ExitCode sendAndConfirm(Invocation invocation, String service, ControlRolloutRequest.Builder action,
            String confirmation) {
        send(invocation, service, action);
        invocation.out().append(service).append(' ').append(confirmation).append('\n');
        return ExitCode.OK;
    }

    static ControlRolloutResponse send(Invocation invocation, String service, ControlRolloutRequest.Builder action) {
        action.setPlanToken(PlanFlags.token(invocation.flags()));
        return invocation.client()
                .call(action.setRequest(invocation.newRequestId(0)).setService(service).build(),
                        ControlRolloutResponse.getDefaultInstance());
    }
}
