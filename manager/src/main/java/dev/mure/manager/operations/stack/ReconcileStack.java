package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.object.RemoveNetwork;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.stack.StackStates;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.StackRollout;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides the next changes for a stack. Re-evaluated whenever something may have changed; the result is true if there
 * was anything to do.
 */
record ReconcileStack(String id, IdSource ids) implements Decision<Boolean> {

    /** Time for which a stack without services is retained, so that users can still query its outcome. */
    private static final Duration EMPTY_STACK_RETENTION = Duration.ofMinutes(10);

    /** Stores a stack whose rollout or rollback is starting, with the first steps already applied. */
    static void begin(TransactionBuilder transaction, IdSource ids, NamedObject stack) {
        transaction.put(advance(transaction, ids, stack));
    }

    @Override
    public DecisionResult<Boolean> decide(ClusterState pending, long nowMillis) {
        Optional<NamedObject> found = pending.object(id).filter(NamedObject::hasStack);
        if (found.isEmpty()) {
            return DecisionResult.unchanged(false);
        }
        NamedObject stack = found.get();
        StackRollout rollout = stack.getStack().getRollout();
        TransactionBuilder transaction = new TransactionBuilder(pending, nowMillis);
        if (stack.getStack().getRemoved()) {
            removeNetworks(transaction, stack.getName());
        } else if (StackStates.isInProgress(rollout)) {
            NamedObject next = advance(transaction, ids, stack);
            if (!next.equals(stack)) {
                transaction.put(next);
            }
        } else if (nowMillis >= rollout.getEndedClockMillis() + EMPTY_STACK_RETENTION.toMillis() && rollout
                .getStepsList().stream()
                .allMatch(step -> step.getFilesOnly() || pending.serviceByName(step.getServiceName()).isEmpty())) {
            transaction.removeObject(id);
        }
        return new DecisionResult<>(transaction.mutations(), Optional.empty(), Optional.empty(),
                !transaction.mutations().isEmpty(), rollout.getAuthor());
    }

    private static NamedObject advance(TransactionBuilder transaction, IdSource ids, NamedObject stack) {
        NamedObject.Builder next = stack.toBuilder();
        new StackRolloutRound(transaction, ids, next.getStackBuilder().getRolloutBuilder()).advance();
        return next.build();
    }

    /** Removes the networks, and then the stack itself, once the last task has left them. */
    private void removeNetworks(TransactionBuilder transaction, String name) {
        List<NamedObject> networks =
                StackMembers.objects(transaction.state(), name).stream().filter(NamedObject::hasNetwork).toList();
        if (networks.stream()
                .noneMatch(network -> RemoveNetwork.hasOnlyStoppingTasks(transaction.state(), network.getId()))) {
            networks.forEach(network -> StackObjects.removeIfUnused(transaction, network));
            transaction.removeObject(id);
        }
    }
}
