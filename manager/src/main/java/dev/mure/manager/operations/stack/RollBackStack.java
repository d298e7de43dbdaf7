package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.StackStates;
import dev.mure.manager.planning.stack.StackRollbackPlan;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DeployScope;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import java.util.Optional;

/**
 * Rolls back the latest deployment of a stack that has not been rolled back yet. A rollback that stopped partway is
 * retried.
 *
 * @param scope the scope within which the steps must stay; empty for an admin
 */
public record RollBackStack(String name, IdSource ids, String author,
        Optional<DeployScope> scope) implements Decision<RollBackStackResponse> {

    public RollBackStack(String name, IdSource ids, String author) {
        this(name, ids, author, Optional.empty());
    }

    @Override
    public DecisionResult<RollBackStackResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Optional<NamedObject> existing = StackMembers.findRecord(pending, name);
        Stack stack = existing.map(NamedObject::getStack).orElse(Stack.getDefaultInstance());
        if (StackMembers.services(pending, name).isEmpty() && !StackStates.isInProgress(stack.getRollout())) {
            throw StackMembers.notFound(name);
        }
        StackRollout target = StackStates.rollbackTarget(stack)
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "stack " + ObjectLookup.formatReference(name)
                                + " has no earlier deployment to roll back to: deploy the files that you want"));
        TransactionBuilder transaction = new TransactionBuilder(pending, nowMillis);
        if (target.getState() != RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
            StackRollout.Builder rollback =
                    target.toBuilder().setAuthor(author).clearFailure().clearFailedService().clearDeployScope();
            scope.ifPresent(rollback::setDeployScope);
            ReconcileStack.beginRollback(transaction, ids, existing.orElseThrow(), rollback,
                    "manually requested rollback");
        }
        return new DecisionResult<>(transaction.mutations(), Optional.empty(), RollBackStackResponse.newBuilder()
                .setRolloutIndex(target.getIndex())
                .addAllTargets(StackRollbackPlan.describeTargets(pending, target))
                .setIndex(NextState.index(pending, transaction.mutations()))
                .build());
    }
}
