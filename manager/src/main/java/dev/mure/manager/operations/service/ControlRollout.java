package dev.mure.manager.operations.service;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.rollout.RolloutControl.Outcome;
import dev.mure.manager.planning.stack.steps.StepEvaluator;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.SpecValidation;
import dev.mure.spec.UpdateConfigValidation;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.ControlRolloutResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.SetRollout;
import dev.mure.v1.StepRollout;
import java.util.List;
import java.util.Optional;

/** Applies a user's control action to the rollout of a service. */
public record ControlRollout(ControlRolloutRequest request) implements Decision<ControlRolloutResponse> {

    @Override
    public DecisionResult<ControlRolloutResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        Service service = ObjectLookup.service(pending, request.getService());
        List<Mutation> mutations = mutationsOf(outcome(pending, service, nowMillis));
        ClusterState after = NextState.of(pending, mutations, nowMillis);
        return new DecisionResult<>(mutations, Optional.empty(), ControlRolloutResponse.newBuilder()
                .setServiceId(service.getId())
                .setState(after.rollout(service.getId())
                        .map(Rollout::getState)
                        .orElse(RolloutState.ROLLOUT_STATE_UNSPECIFIED))
                .setRevision(after.service(service.getId()).orElse(service).getRevision())
                .setIndex(NextState.index(pending, mutations))
                .addAllWarnings(request.hasAbort() ? stackWarning(after, service, nowMillis) : List.of())
                .build());
    }

    /** Returns a line if the service's rollback ends a deployment that is under way. */
    static List<String> stackWarning(ClusterState after, Service service, long nowMillis) {
        return StepEvaluator.stackFailedBy(after, service, nowMillis).map(NamedObject::getName)
                .map(stack -> "this also rolls back the deployment of stack " + stack).stream().toList();
    }

    private Outcome outcome(ClusterState pending, Service service, long nowMillis) throws RejectedException {
        return switch (request.getActionCase()) {
            case PAUSE -> RolloutControl.pause(pending, service, nowMillis);
            case RESUME -> RolloutControl.resume(pending, service, nowMillis);
            case STEP -> RolloutControl.step(pending, service, validatedSlots(request.getStep()), nowMillis);
            case PROMOTE -> RolloutControl.promote(pending, service, nowMillis);
            case ABORT -> abort(pending, service, nowMillis);
            case SET -> RolloutControl.set(pending, service, validatedChanges(request.getSet()));
            case ACTION_NOT_SET -> throw new RejectedException(RejectedException.Kind.INVALID,
                    "action: specify pause, resume, step, promote, abort or set");
        };
    }

    private static int validatedSlots(StepRollout step) throws RejectedException {
        int slots = step.getSlots();
        RequestChecks.require(slots >= 1 && slots <= SpecValidation.MAX_REPLICAS, "step: "
                + Integer.toUnsignedString(slots) + " slots is out of range: use 1 to " + SpecValidation.MAX_REPLICAS);
        return slots;
    }

    private static SetRollout validatedChanges(SetRollout changes) throws RejectedException {
        RequestChecks.requireValid(() -> new UpdateConfigValidation("").check(changes));
        return SpecDefaults.complete(changes);
    }

    private static Outcome abort(ClusterState pending, Service service, long nowMillis) throws RejectedException {
        Optional<Revision> target = new RollbackTargets(pending, service).automaticTarget();
        Outcome outcome = RolloutControl.abort(pending, service, nowMillis);
        if (target.isPresent() && outcome instanceof Outcome.Changed) {
            RevisionRequirements.require(pending, service, target.get());
        }
        return outcome;
    }

    static List<Mutation> mutationsOf(Outcome outcome) throws RejectedException {
        return switch (outcome) {
            case Outcome.Changed(List<Mutation> mutations) -> mutations;
            case Outcome.Rejected(String reason) ->
                    throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, reason);
        };
    }
}
