package dev.mure.manager.planning.service;

import dev.mure.v1.DeployedSettings;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Stack;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackStep;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Queries on the state of a stack's rollout. */
public final class StackStates {

    private StackStates() {}

    /** True if the deployment or rollback is advancing on its own. */
    public static boolean isInProgress(StackRollout rollout) {
        return rollout.getState() == RolloutState.ROLLOUT_STATE_UPDATING
                || rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
    }

    /** True if the rollout is a rollback, whether in progress, paused or completed. */
    public static boolean isRollback(StackRolloutOrBuilder rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_ROLLBACK_STARTED, ROLLOUT_STATE_ROLLBACK_PAUSED, ROLLOUT_STATE_ROLLBACK_COMPLETED ->
                    true;
            default -> false;
        };
    }

    /** True if a failure has caused the rollback, and not a user's request for the stack or for one of its services. */
    public static boolean hasFailed(StackRolloutOrBuilder rollout) {
        return !rollout.getFailedService().isEmpty() && !rollout.getAborted();
    }

    /** Returns the last deployment that completed, changed something and was not rolled back. */
    public static Optional<StackRollout> lastCompleted(Stack stack) {
        return Stream.of(stack.getRollout(), stack.getPrevious())
                .filter(rollout -> rollout.getState() == RolloutState.ROLLOUT_STATE_COMPLETED)
                .filter(rollout -> rollout.getReplacedFileIdsCount() > 0
                        || rollout.getReplacedBackupPoliciesCount() > 0
                        || rollout.getStepsList().stream().anyMatch(StackStep::getTouched))
                .findFirst();
    }

    /**
     * Returns the deployment that a rollback would revert. A completed first deployment is never reverted, because a
     * user who requests the previous version does not want the application removed.
     */
    public static Optional<StackRollout> rollbackTarget(Stack stack) {
        StackRollout last = stack.getRollout();
        return isInProgress(last) || last.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED
                ? Optional.of(last)
                : lastCompleted(stack).filter(rollout -> !isFirst(stack, rollout));
    }

    /** True if the deployment has found no services of the stack, apart from the jobs of failed attempts. */
    private static boolean isFirst(Stack stack, StackRollout deployment) {
        List<StackDeployment> earlier = stack.getHistoryList().stream()
                .filter(entry -> entry.getRolloutIndex() < deployment.getIndex()).toList();
        boolean hadCompleted =
                earlier.stream().anyMatch(entry -> entry.getOutcome() == StackDeployment.Outcome.COMPLETED);
        return deployment.getStepsList().stream()
                .filter(step -> !step.getFilesOnly() && (step.hasBefore() || !step.getTouched()))
                .allMatch(step -> !hadCompleted
                        && earlier.stream().anyMatch(attempt -> attempt.getJobsList().contains(step.getServiceName())));
    }

    /** Adds a warning unless the step has it, because a rollback is planned again when it starts and as it advances. */
    public static void addRollbackWarning(StackStep.Builder step, String warning) {
        if (!step.getRollbackWarningsList().contains(warning)) {
            step.addRollbackWarnings(warning);
        }
    }

    /** Returns a line for each upgrade or protection that a rollback keeps. */
    public static List<String> rollbackWarnings(StackRollout rollout) {
        return rollout.getStepsList().stream().flatMap(step -> step.getRollbackWarningsList().stream()).toList();
    }

    /** Returns the names of the services that a rollback leaves as their deployment made them. */
    public static List<String> keptServices(StackRollout rollout) {
        return rollout.getStepsList().stream().filter(StackStep::getKept).map(StackStep::getServiceName).toList();
    }

    /** Returns the recorded settings of each deployed service. Each rollout inherits them from the previous one. */
    public static SortedMap<String, DeployedSettings> deployed(Stack stack) {
        SortedMap<String, DeployedSettings> deployed = new TreeMap<>();
        stack.getRollout().getStepsList().stream().filter(StackStep::hasDeployed)
                .forEach(step -> deployed.put(step.getServiceName(), step.getDeployed()));
        return deployed;
    }

    /** Returns each service's dependencies according to the compose files that are currently in effect. */
    public static SortedMap<String, List<String>> dependencies(Stack stack) {
        StackRollout effective =
                isRollback(stack.getRollout()) && stack.hasPrevious() ? stack.getPrevious() : stack.getRollout();
        SortedMap<String, List<String>> dependencies = new TreeMap<>();
        Stream<StackStep> kept = stack.getRollout().getStepsList().stream().filter(StackStep::getKept);
        Stream.concat(effective.getStepsList().stream(), kept)
                .filter(step -> !step.getGoes() && step.getDependsOnCount() > 0)
                .forEach(step -> dependencies.put(step.getServiceName(), step.getDependsOnList()));
        return dependencies;
    }
}
