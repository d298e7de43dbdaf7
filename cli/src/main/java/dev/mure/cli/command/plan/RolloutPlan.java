package dev.mure.cli.command.plan;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.UpdateServiceResponse;

/** Implements {@code --plan} for the commands that control a rollout or roll back a service. */
public final class RolloutPlan {
    /** The help text of the flag. */
    public static final String HELP =
            "Dry run: show which tasks would be replaced, in which waves, how long it would take"
                    + " and what would block it. Exits with 1 if there are blockers.";

    /** Follows the target of a rollback that returns to the revision which the previous rollback left. */
    public static final String UNDOES_ROLLBACK = ", which undoes the previous rollback";

    private RolloutPlan() {}

    /** Prints the plan of an action that has no waves: a fixed line, unless nothing would change. */
    public static ExitCode showBrief(Invocation invocation, PlanRolloutRequest.Builder request, String effect) {
        PlanUpdateResponse plan = invocation.client().call(request.build(), PlanUpdateResponse.getDefaultInstance());
        invocation.out()
                .append(plan.getEffect() == UpdateServiceResponse.Effect.UNCHANGED ? "Nothing would change." : effect)
                .append('\n');
        PlanFlags.printToken(invocation, plan.getPlanToken());
        return PlanFlags.exitCode(invocation.flags(), plan);
    }

    private static String describeRelease(PlanUpdateResponse plan) {
        return plan.getImage().isEmpty()
                ? ""
                : " (" + ReleaseText.withImage(plan.getImage(), plan.getResultingRelease()) + ")";
    }

    /**
     * Requests the plan and prints it.
     *
     * @param service the service name as the user typed it
     */
    public static ExitCode show(Invocation invocation, String service, PlanRolloutRequest.Builder request) {
        request.setShowValues(invocation.flags().isSet(PlanFlags.SHOW_VALUES));
        PlanUpdateResponse plan = invocation.client().call(request.build(), PlanUpdateResponse.getDefaultInstance());
        invocation.warn(plan.getWarningsList());
        invocation.warn(plan.getStackRollback().getWarningsList());
        invocation.out().append(switch (plan.getEffect()) {
            case NEW_REVISION -> service + " would roll back to revision " + plan.getRevision()
                    + (plan.getUndoesRollback() ? UNDOES_ROLLBACK : "") + ".\n";
            case UNCHANGED -> "Nothing would change.\n";
            case RESUMED, SPEC_CHANGED, UNRECOGNIZED ->
                    service + " would continue to revision " + plan.getRevision() + describeRelease(plan) + ".\n";
        }).append(UpdatePlanText.details(service, plan));
        PlanFlags.printToken(invocation, plan.getPlanToken());
        return PlanFlags.exitCode(invocation.flags(), plan);
    }
}
