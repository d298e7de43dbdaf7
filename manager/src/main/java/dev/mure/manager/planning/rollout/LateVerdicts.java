package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.stack.Deployments;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.Optional;

/**
 * Takes the failure action for a verdict against an update that has completed. The update's traffic watch remains until
 * then, so that the action is taken once. Any action other than a rollback leaves the verdict to be reported.
 */
public final class LateVerdicts {

    private LateVerdicts() {}

    /** True if a late verdict calls for a rollback that has not started yet. */
    public static boolean callsForRollback(Service service, Rollout rollout) {
        return rollout.hasWatch() && TrafficWatches.hasLateVerdict(service, rollout)
                && rollout.getPolicy().getFailureAction() == FailureAction.ROLLBACK;
    }

    /** Returns the finished rollout after the action, or the rollback that replaces it. */
    static Rollout actOn(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        if (!rollout.hasWatch() || TrafficWatches.isOpen(service, rollout)) {
            return rollout;
        }
        if (callsForRollback(service, rollout)) {
            if (Deployments.stackThatDeployed(state, service).isPresent()) {
                // The stack's controller rolls back the whole deployment.
                return rollout;
            }
            Optional<Revision> target = new RollbackTargets(state, service).automaticTarget();
            if (target.isPresent() && !Deployments.hasMovedOn(state, service, rollout.getStartedClockMillis())) {
                Rollout failed = rollout.toBuilder().setFailure(Verdicts.toFailure(rollout.getVerdict())).build();
                return Rollback.afterFailure(state, service, target.get(), failed,
                        "because " + rollout.getVerdict().getSummary(), nowMillis);
            }
        }
        return TrafficWatches.end(rollout.toBuilder()).build();
    }
}
