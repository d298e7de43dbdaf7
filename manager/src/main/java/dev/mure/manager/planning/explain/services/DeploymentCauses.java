package dev.mure.manager.planning.explain.services;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.releases.DowngradeAdvice;
import dev.mure.manager.planning.explain.releases.FailedDeployment;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;

/** Explains a stack's latest deployment as a whole. Its services have causes of their own. */
public final class DeploymentCauses {

    private DeploymentCauses() {}

    /** Returns empty for a deployment that completed or that a user rolled back. */
    public static Optional<Cause> of(ClusterState state, NamedObject stack) {
        if (stack.getStack().getRemoved()) {
            return Optional.empty();
        }
        StackRollout rollout = stack.getStack().getRollout();
        return classify(state, stack.getName(), rollout).map(cause -> cause.addDetails(() -> details(rollout))
                .addDetails(() -> StackStates.rollbackWarnings(rollout))
                .setLastOutput(rollout.getFailure().getLastOutputList())
                .setSince(rollout.hasEndedAt() ? rollout.getEndedAt() : rollout.getStartedAt()));
    }

    private static Optional<Cause> classify(ClusterState state, String stack, StackRollout rollout) {
        String message = rollout.getMessage().isEmpty() ? "" : ": " + rollout.getMessage();
        String failed = rollout.getFailedService();
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_UPDATING -> Optional.of(awaitsUser(state, rollout)
                    .orElseGet(() -> running(stack, "is being deployed" + message)));
            case ROLLOUT_STATE_ROLLBACK_STARTED -> Optional.of(running(stack, "is being rolled back" + message));
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> Optional.of(new Cause(ProblemKind.DEPLOYMENT_ROLLBACK_FAILED,
                    Urgency.URGENCY_BROKEN, "could not be rolled back completely" + message,
                    () -> DowngradeAdvice.ofStack(state, rollout).orElseGet(
                            () -> new Advice("fix what blocks the rollback, then retry it",
                                    "mure stack rollback " + stack))));
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> !StackStates.hasFailed(rollout)
                    ? Optional.empty()
                    : Optional.of(new Cause(ProblemKind.DEPLOYMENT_ROLLED_BACK,
                            hasRecovered(state, rollout) ? Urgency.URGENCY_NOTE : Urgency.URGENCY_WAITS,
                            "was rolled back" + message,
                            () -> deployAgain(new FailedDeployment(state, stack, rollout), failed)));
            default -> Optional.empty();
        };
    }

    /** True if the rollback has finished, and all tasks run. */
    public static boolean hasRecovered(ClusterState state, StackRollout rollout) {
        return rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED && rollout.getStepsList().stream()
                .flatMap(step -> state.serviceByName(step.getServiceName()).stream())
                .allMatch(service -> SlotCauses.areAllServing(state, service));
    }

    private static Cause running(String stack, String summary) {
        return new Cause(ProblemKind.DEPLOYMENT_RUNNING, Urgency.URGENCY_NOTE, summary,
                () -> new Advice("wait; this shows the progress", "mure rollout watch --stack " + stack));
    }

    /** Returns a note if all updates in progress are paused. Their services have the advice on how to continue. */
    private static Optional<Cause> awaitsUser(ClusterState state, StackRollout rollout) {
        List<String> updating = rollout.getStepsList().stream()
                .filter(step -> step.getProgress() == StackStep.Progress.UNDER_WAY).map(StackStep::getServiceName)
                .toList();
        boolean paused = updating.stream().allMatch(name -> state.serviceByName(name)
                .flatMap(service -> state.rollout(service.getId())).filter(RolloutStates::isPaused).isPresent());
        if (updating.isEmpty() || !paused) {
            return Optional.empty();
        }
        return Optional.of(new Cause(ProblemKind.DEPLOYMENT_RUNNING, Urgency.URGENCY_NOTE,
                "is being deployed, and waits for you at " + String.join(", ", updating),
                () -> new Advice("continue or abort that update; an abort rolls the whole stack back",
                        "mure rollout status " + updating.getFirst())));
    }

    /** Returns a line for each service that is not done. */
    private static List<String> details(StackRollout rollout) {
        return rollout.getStepsList().stream()
                .filter(step -> step.getProgress() != StackStep.Progress.DONE)
                .map(step -> step.getServiceName() + ": " + switch (step.getProgress()) {
                    case WAITING -> step.getWaitDeadlineClockMillis() > 0 ? "waiting for its run to finish" : "waiting";
                    case FAILED -> "not rolled back";
                    default -> "in progress";
                })
                .toList();
    }

    /** Recommends a new deployment for a service that failed in a deployment which was then rolled back. */
    static Optional<Advice> adviceAfterRollback(ClusterState state, Service service) {
        return StackLabel.stackOf(service.getLabelsList())
                .flatMap(stack -> state.objectNamed(NamedObject.KindCase.STACK, stack))
                .filter(stack -> stack.getStack().getRollout()
                        .getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED
                        && stack.getStack().getRollout().getStepsList().stream()
                                .anyMatch(step -> step.getTouched() && !step.getFilesOnly()
                                        && step.getServiceName().equals(service.getName())))
                .map(stack -> deployAgain(new FailedDeployment(state, stack.getName(), stack.getStack().getRollout()),
                        service.getName()));
    }

    /** A job that its stack's rollback left unfinished would otherwise be run against the previous release. */
    static Optional<Advice> adviseOnJob(ClusterState state, Service service) {
        return service.hasJob() && !service.hasScheduleStatus()
                ? adviceAfterRollback(state, service)
                : Optional.empty();
    }

    private static Advice deployAgain(FailedDeployment deployment, String failedService) {
        return new Advice("fix " + failedService + ", then deploy again", deployment.command());
    }
}
