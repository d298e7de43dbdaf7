package dev.mure.manager.operations.stack;

import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.util.function.UnaryOperator;

/** Applies a stack's waiting updates of services with writable bind mounts to a copy of the state. */
public record StackProjection(String stack) implements UnaryOperator<ClusterState> {

    @Override
    public ClusterState apply(ClusterState state) {
        StackRollout rollout = state.objectNamed(NamedObject.KindCase.STACK, stack)
                .orElseGet(NamedObject::getDefaultInstance).getStack().getRollout();
        boolean rollback = StackStates.isRollback(rollout);
        ServiceChanges changes = new ServiceChanges(new TransactionBuilder(state, state.clockMillis()));
        for (StackStep step : rollout.getStepsList()) {
            ServiceVersion target = rollback ? step.getBefore() : step.getNext();
            Service service = state.serviceByName(step.getServiceName()).orElse(null);
            if (service == null || service.hasJob() || step.getProgress() != StackStep.Progress.WAITING
                    || BindSources.writable(target.getSpec().getTask()).isEmpty()) {
                continue;
            }
            try {
                if (rollback) {
                    changes.restore(service, target, "");
                } else {
                    changes.update(service, target, false);
                }
            } catch (RejectedException e) {
                // The step needs another one first, for example for a port, so nothing is predicted for it.
            }
        }
        return changes.transaction().state();
    }
}
