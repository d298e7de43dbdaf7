package dev.mure.manager.api.control.stack;

import dev.mure.manager.api.common.NextState;
import dev.mure.manager.api.common.RequestChecks;
import dev.mure.manager.api.control.service.ResolvedImage;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.stack.StackStates;
import dev.mure.manager.planning.stack.ReadySteps;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.StackValidation;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackSpec;
import java.util.Map;
import java.util.Optional;

/**
 * Validates a stack's spec against the cluster, creates its networks, secrets and configs, and starts the rollout of
 * its services. A deployment that replaces an unfinished one rolls back to the state from before that one. Not a
 * record, because a record's {@code toString} would expose secrets.
 */
final class DeployStack implements Decision<DeployStackResponse> {

    private final DeployStackRequest request;
    private final Map<String, ResolvedImage> images;
    private final IdSource ids;
    private final String author;

    /**
     * Creates the decision for one deployment.
     *
     * @param images the resolved images, by service name
     * @param author the caller that requested the deployment
     */
    DeployStack(DeployStackRequest request, Map<String, ResolvedImage> images, IdSource ids, String author) {
        this.request = request;
        this.images = images;
        this.ids = ids;
        this.author = author;
    }

    @Override
    public DecisionResult<DeployStackResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        StackSpec spec = request.getStack();
        checkStructure(spec);
        Optional<NamedObject> known = StackMembers.known(pending, spec.getName());
        Stack present = known.map(NamedObject::getStack)
                .filter(stack -> StackStates.underWay(stack.getRollout())
                        || !StackMembers.services(pending, spec.getName()).isEmpty())
                .orElse(Stack.getDefaultInstance());
        boolean replaces = StackStates.underWay(present.getRollout());
        StackRollout unfinished = replaces ? present.getRollout() : StackRollout.getDefaultInstance();

        TransactionBuilder series = new TransactionBuilder(pending, nowMillis);
        DeployStackResponse.Builder answer = DeployStackResponse.newBuilder();
        StackRollout.Builder rollout = StackRollout.newBuilder()
                .setIndex(pending.index() + 1)
                .setState(RolloutState.ROLLOUT_STATE_UPDATING)
                .setAuthor(author)
                .setStartedAt(StateTime.wallTime(pending, nowMillis))
                .addAllReplacedFileIds(unfinished.getReplacedFileIdsList())
                .addAllNewObjectIds(unfinished.getNewObjectIdsList());
        new StackObjects(series, ids, rollout, answer).make(spec);
        FileConsumers files = new FileConsumers(series.state(), rollout.getReplacedFileIdsList());
        rollout.addAllSteps(
                new StackPlanBuilder(series, ids, images, files, answer).of(request, StackStates.deployed(present),
                        unfinished));

        Stack.Builder next = Stack.newBuilder().setRollout(rollout);
        StackStates.lastCompleted(present).ifPresent(next::setPrevious);
        boolean changes = replaces || rollout.getReplacedFileIdsCount() > 0
                || rollout.getStepsList().stream().anyMatch(ReadySteps::isOpen);
        // Also store the stack if only its dependencies or deployed settings change, or to confirm the state after a
        // rollback as the desired one.
        if (changes || present.getRollout().getState() != RolloutState.ROLLOUT_STATE_COMPLETED
                || !StackStates.dependencies(present).equals(StackStates.dependencies(next.build()))
                || !StackStates.deployed(present).equals(StackStates.deployed(next.build()))) {
            String id = known.map(NamedObject::getId).orElseGet(ids::next);
            ReconcileStack.begin(series, ids,
                    NamedObject.newBuilder().setId(id).setName(spec.getName()).setStack(next).build());
            answer.addAllWarnings(JobWarnings.of(series.state(),
                    series.state().object(id).orElseThrow().getStack().getRollout(), nowMillis));
        }
        return new DecisionResult<>(series.mutations(), Optional.empty(), answer
                .setRolloutIndex(changes ? rollout.getIndex() : 0)
                .setIndex(NextState.index(pending, series.mutations()))
                .build());
    }

    static void checkStructure(StackSpec spec) throws RejectedException {
        RequestChecks.requireValid(() -> StackValidation.checkStructure(spec));
    }
}
