package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.access.DeployPolicy;
import dev.mure.manager.planning.rollback.KeptUpgrades;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollback.StackHistory;
import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.DeployScope;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.util.Optional;

/**
 * Returns a stack to a deployment of its history or, by default, rolls back the latest deployment that has not been
 * rolled back yet. A rollback that stopped partway is retried.
 *
 * @param toDeployment the number of the deployment to return to; 0 for the default
 * @param scope the scope within which the steps must stay; empty for an admin
 */
public record RollBackStack(String name, long toDeployment, IdSource ids, String author,
        Optional<DeployScope> scope) implements Decision<RollBackStackResponse> {

    @Override
    public DecisionResult<RollBackStackResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Optional<DeployPolicy> policy = scope.map(allowed -> new DeployPolicy(pending, allowed));
        if (policy.isPresent()) {
            policy.get().requireAvailable(name);
        }
        NamedObject object = StackMembers.findRecord(pending, name)
                .orElseGet(() -> NamedObject.newBuilder().setName(name).build());
        StackRollout last = object.getStack().getRollout();
        if (StackMembers.services(pending, name).isEmpty() && !StackStates.isInProgress(last)) {
            throw StackMembers.notFound(name);
        }
        StackRollbacks rollbacks = new StackRollbacks(pending, object);
        if (toDeployment == 0 && rollbacks.isAlreadyRolledBack(nowMillis)) {
            return DecisionResult.unchanged(
                    unchanged(pending, last).setEarlierDeployment(earlierDeployment(rollbacks.history()))
                            .addAllWarnings(StackStates.rollbackWarnings(last)).build());
        }
        StackRollout target = toDeployment == 0 ? defaultTarget(rollbacks) : rollbacks.returningTo(toDeployment);
        if (toDeployment != 0 && isCurrent(rollbacks.history(), last, target)) {
            return DecisionResult.unchanged(unchanged(pending, last).setToDeployment(toDeployment).build());
        }
        StackRollout.Builder rollback = target.toBuilder();
        KeptProtections.addTo(rollback, pending);
        target = rollback.build();
        if (policy.isPresent()) {
            policy.get().checkRollback(target);
        }
        TransactionBuilder transaction = new TransactionBuilder(pending, nowMillis);
        if (target.getState() != RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
            rollback.setAuthor(author).clearFailure().clearFailedService().clearAborted().clearDeployScope();
            scope.ifPresent(rollback::setDeployScope);
            ReconcileStack.beginRollback(transaction, ids, object, rollback.build(), "manually requested rollback"
                    + (target.getReturnsTo() == 0 ? "" : " to deployment " + target.getReturnsTo()));
        }
        if (toDeployment != 0) {
            requireNoFailedStep(transaction.state().object(object.getId()).orElseThrow().getStack().getRollout());
        }
        long returnsTo = target.getReturnsTo() > 0
                ? target.getReturnsTo()
                : rollbacks.history().before(target).findFirst().map(StackDeployment::getNumber).orElse(0L);
        return new DecisionResult<>(transaction.mutations(), Optional.empty(), RollBackStackResponse.newBuilder()
                .setRolloutIndex(target.getIndex())
                .addAllTargets(StackRollbackPlan.describeTargets(pending, target))
                .addAllSteps(StackDryRun.ofRollback(pending, transaction, object.getId(), target))
                .addAllWarnings(StackStates.rollbackWarnings(target))
                .addAllWarnings(new KeptUpgrades(pending, target).downgradeWarnings())
                .setToDeployment(returnsTo)
                .addAllJobs(rollbacks.history().jobsSince(returnsTo))
                .setIndex(NextState.index(pending, transaction.mutations()))
                .build());
    }

    private static RollBackStackResponse.Builder unchanged(ClusterState pending, StackRollout last) {
        return RollBackStackResponse.newBuilder().setUnchanged(true).setRolloutIndex(last.getIndex())
                .setIndex(pending.index());
    }

    /** Returns the number of a deployment before the one in effect; 0 if the stack can return to none. */
    private static long earlierDeployment(StackHistory history) {
        return RollbackTargets.previousDeployment(history).map(StackDeployment::getNumber).orElse(0L);
    }

    private StackRollout defaultTarget(StackRollbacks rollbacks) throws RejectedException {
        Optional<StackRollout> deployment = StackStates.rollbackTarget(rollbacks.object().getStack());
        String stack = ObjectLookup.formatReference(name);
        if (deployment.isPresent()) {
            return new KeptUpgrades(rollbacks.state(), rollbacks.undoing(deployment.get(), scope)).apply();
        }
        long earlier = earlierDeployment(rollbacks.history());
        throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, earlier == 0
                ? "stack " + stack + " has no earlier deployment to roll back to: deploy the files that you want"
                : "stack " + stack + " was rolled back already: 'mure stack rollback --to " + earlier + ' ' + stack
                        + "' goes further back");
    }

    private boolean isCurrent(StackHistory history, StackRollout last, StackRollout target) {
        boolean finished = last.getState() == RolloutState.ROLLOUT_STATE_COMPLETED
                || last.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
        return finished && target.getStepsList().stream().noneMatch(StackStep::getTouched)
                && history.completed().stream().limit(1).anyMatch(current -> current.getNumber() == toDeployment);
    }

    /** Nearly all steps start at once, so this finds what the cluster no longer allows, such as a port in use. */
    private void requireNoFailedStep(StackRollout started) throws RejectedException {
        if (started.getStepsList().stream().anyMatch(step -> step.getProgress() == StackStep.Progress.FAILED)) {
            // A deployer must not learn what another stack has.
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "stack " + ObjectLookup.formatReference(name) + " cannot return to deployment " + toDeployment
                            + ": " + (scope.isEmpty() ? started.getMessage() : "an admin must roll it back"));
        }
    }
}
