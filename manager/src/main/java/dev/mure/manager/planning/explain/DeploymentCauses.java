package dev.mure.manager.planning.explain;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.explain.Remediation.Advice;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.util.List;
import java.util.Optional;

/** Explains a stack's latest deployment as a whole. Its services have causes of their own. */
final class DeploymentCauses {

    private DeploymentCauses() {}

    /** Returns empty for a deployment that completed or that a user rolled back. */
    static Optional<Cause> of(NamedObject stack) {
        StackRollout rollout = stack.getStack().getRollout();
        Optional<ProblemKind> problem = switch (rollout.getState()) {
            case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_ROLLBACK_STARTED -> Optional.of(ProblemKind.DEPLOYMENT_RUNNING);
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> Optional.of(ProblemKind.DEPLOYMENT_ROLLBACK_FAILED);
            case ROLLOUT_STATE_ROLLBACK_COMPLETED ->
                    Optional.of(ProblemKind.DEPLOYMENT_ROLLED_BACK).filter(_ -> !rollout.getFailedService().isEmpty());
            default -> Optional.empty();
        };
        return problem.filter(_ -> !stack.getStack().getRemoved())
                .map(kind -> new Cause.Deployment(kind, stack.getName(), rollout));
    }

    static String summary(Cause.Deployment deployment) {
        StackRollout rollout = deployment.rollout();
        String state = switch (rollout.getState()) {
            case ROLLOUT_STATE_UPDATING -> "is being deployed";
            case ROLLOUT_STATE_ROLLBACK_STARTED -> "is being rolled back";
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> "could not be rolled back completely";
            default -> "was rolled back";
        };
        return state + (rollout.getMessage().isEmpty() ? "" : ": " + rollout.getMessage());
    }

    /** Returns a line for each service that is not done. */
    static List<String> details(Cause.Deployment deployment) {
        return deployment.rollout().getStepsList().stream()
                .filter(step -> step.getProgress() != StackStep.Progress.DONE)
                .map(step -> step.getServiceName() + ": " + switch (step.getProgress()) {
                    case WAITING -> step.getWaitDeadlineClockMillis() > 0 ? "waiting for its run to finish" : "waiting";
                    case FAILED -> "not rolled back";
                    default -> "in progress";
                })
                .toList();
    }

    static Advice advice(ClusterState state, Cause.Deployment deployment) {
        String stack = deployment.stack();
        return switch (deployment.problem()) {
            case DEPLOYMENT_ROLLED_BACK -> deployAgain(new FailedDeployment(state, stack, deployment.rollout()),
                    deployment.rollout().getFailedService());
            case DEPLOYMENT_ROLLBACK_FAILED ->
                    new Advice("fix what blocks the rollback, then retry it", "mure stack rollback " + stack);
            default -> new Advice("wait; this shows the progress", "mure stack services " + stack);
        };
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

    private static Advice deployAgain(FailedDeployment deployment, String failedService) {
        return new Advice("fix " + failedService + ", then deploy again", deployment.command());
    }
}
