package dev.mure.manager.planning.stack;

import dev.mure.v1.DeployedSettings;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackStep;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Questions about where the rollout of a stack stands. */
public final class StackStates {

    private StackStates() {}

    /** It goes on by itself, forward or back. */
    public static boolean underWay(StackRollout rollout) {
        return rollout.getState() == RolloutState.ROLLOUT_STATE_UPDATING
                || rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
    }

    /** It goes back, or has gone as far as it could. */
    public static boolean rollback(StackRolloutOrBuilder rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_ROLLBACK_STARTED, ROLLOUT_STATE_ROLLBACK_PAUSED, ROLLOUT_STATE_ROLLBACK_COMPLETED ->
                    true;
            default -> false;
        };
    }

    /** The last one that was completed, has changed something and was not taken back. */
    public static Optional<StackRollout> lastCompleted(Stack stack) {
        return Stream.of(stack.getRollout(), stack.getPrevious())
                .filter(rollout -> rollout.getState() == RolloutState.ROLLOUT_STATE_COMPLETED)
                .filter(rollout -> rollout.getReplacedFileIdsCount() > 0
                        || rollout.getStepsList().stream().anyMatch(StackStep::getTouched))
                .findFirst();
    }

    /** The one that a rollback takes back. Never a completed first one: who wants the version before does not want the application gone. */
    public static Optional<StackRollout> rollbackTarget(Stack stack) {
        StackRollout last = stack.getRollout();
        return underWay(last) || last.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED
                ? Optional.of(last)
                : lastCompleted(stack).filter(rollout -> rollout.getStepsList().stream()
                        .anyMatch(step -> !step.getFilesOnly() && (step.hasBefore() || !step.getTouched())));
    }

    /** The record of each deployed service. Each rollout takes them over from the one before. */
    public static SortedMap<String, DeployedSettings> deployed(Stack stack) {
        SortedMap<String, DeployedSettings> deployed = new TreeMap<>();
        stack.getRollout().getStepsList().stream().filter(StackStep::hasDeployed)
                .forEach(step -> deployed.put(step.getServiceName(), step.getDeployed()));
        return deployed;
    }

    /** What each service depends on, by the files that hold now. */
    public static SortedMap<String, List<String>> dependencies(Stack stack) {
        StackRollout holding =
                rollback(stack.getRollout()) && stack.hasPrevious() ? stack.getPrevious() : stack.getRollout();
        SortedMap<String, List<String>> dependencies = new TreeMap<>();
        holding.getStepsList().stream().filter(step -> !step.getGoes() && step.getDependsOnCount() > 0)
                .forEach(step -> dependencies.put(step.getServiceName(), step.getDependsOnList()));
        return dependencies;
    }
}
