package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.object.RemoveNetwork;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.rollout.LateVerdicts;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.Deployments;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.DeployedSettings;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.Service;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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

    /**
     * Stores a stack with the rollback of one of its deployments started.
     *
     * @param reason the message for the user
     */
    static void beginRollback(TransactionBuilder transaction, IdSource ids, NamedObject object,
            StackRollout deployment, String reason) {
        Stack stack = object.getStack();
        StackRollout current = StackStates.isInProgress(deployment) ? deployment : refreshed(deployment, stack);
        Stack.Builder next = stack.toBuilder().setRollout(StackRollbackStart.of(transaction, object, current, reason));
        if (deployment.getIndex() == stack.getPrevious().getIndex()) {
            next.clearPrevious();
        }
        begin(transaction, ids, object.toBuilder().setStack(next).build());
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
        Optional<Service> judgedBad = serviceWithLateVerdict(pending, stack.getStack());
        if (stack.getStack().getRemoved()) {
            removeNetworks(transaction, stack.getName());
        } else if (judgedBad.isPresent()) {
            String name = judgedBad.get().getName();
            RolloutFailure failure =
                    Verdicts.toFailure(pending.rollout(judgedBad.get().getId()).orElseThrow().getVerdict());
            StackRollout deployment = StackStates.rollbackTarget(stack.getStack()).orElseThrow();
            StackStep failed = deployment.getStepsList().stream().filter(step -> step.getServiceName().equals(name))
                    .findFirst().orElseThrow();
            beginRollback(transaction, ids, stack,
                    deployment.toBuilder().setFailedService(name).setFailure(failure).build(),
                    name + ": " + failure.getError() + StackRollbackPlan.describeContent(pending, failed));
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

    /** Returns a service of the stack's latest deployment that a verdict wants rolled back after its own update. */
    private Optional<Service> serviceWithLateVerdict(ClusterState state, Stack stack) {
        for (StackStep step : StackStates.rollbackTarget(stack).map(StackRollout::getStepsList).orElse(List.of())) {
            Optional<Service> judgedBad = state.serviceByName(step.getServiceName())
                    .filter(service -> state.rollout(service.getId())
                            .filter(update -> LateVerdicts.callsForRollback(service, update)).isPresent())
                    .filter(service -> Deployments.stackThatDeployed(state, service)
                            .filter(origin -> origin.getId().equals(id)).isPresent());
            if (judgedBad.isPresent()) {
                return judgedBad;
            }
        }
        return Optional.empty();
    }

    private static NamedObject advance(TransactionBuilder transaction, IdSource ids, NamedObject stack) {
        NamedObject.Builder next = stack.toBuilder();
        next.getStackBuilder().setRollout(StackRolloutRound.advance(transaction, ids, stack));
        if (next.getStack().getRollout().getReturnsTo() > 0) {
            next.getStackBuilder().clearPrevious(); // It is not the deployment that is now in effect.
        }
        HistoryRecorder.update(transaction.state(), stack.getName(), next.getStackBuilder());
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

    /**
     * Prepares a finished rollout for its rollback: its deadlines have expired, and a later rollout may have newer
     * records of the services.
     */
    private static StackRollout refreshed(StackRollout finished, Stack stack) {
        StackRollout.Builder rollout = finished.toBuilder();
        Map<String, DeployedSettings> deployed = StackStates.deployed(stack);
        for (StackStep.Builder step : rollout.getStepsBuilderList()) {
            step.clearWaitDeadlineClockMillis();
            Optional.ofNullable(deployed.remove(step.getServiceName())).ifPresent(step::setDeployed);
        }
        deployed.forEach((service, record) -> rollout.addStepsBuilder().setServiceName(service).setDeployed(record));
        return rollout.build();
    }
}
