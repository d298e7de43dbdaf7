package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.QuotaCheck;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.planning.judging.ServingRecords;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.steps.ReadySteps;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateTime;
import dev.mure.spec.ServiceMessage;
import dev.mure.spec.StackValidation;
import dev.mure.v1.DeployScope;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Stack;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackStep;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Validates a stack's spec against the cluster, creates its networks, secrets and configs, and starts the rollout of
 * its services. A deployment that replaces an unfinished one rolls back to the state from before that one. Not a
 * record, because a record's {@code toString} would expose secrets.
 */
public final class DeployStack implements Decision<DeployStackResponse> {

    private static final Set<String> KINDS_UNDER_QUOTA = Set.of("service", "secret", "config");

    private final DeployStackRequest request;
    private final Map<String, ResolvedImage> images;
    private final IdSource ids;
    private final String author;
    private final Optional<DeployScope> scope;

    /**
     * Creates the decision for one deployment.
     *
     * @param images the resolved images, by service name
     * @param author the caller that requested the deployment
     */
    public DeployStack(DeployStackRequest request, Map<String, ResolvedImage> images, IdSource ids, String author) {
        this(request, images, ids, author, Optional.empty());
    }

    /** Creates the decision for a deployment whose steps may have to stay within the scope of a deploy certificate. */
    DeployStack(DeployStackRequest request, Map<String, ResolvedImage> images, IdSource ids, String author,
            Optional<DeployScope> scope) {
        this.scope = scope;
        this.request = request;
        this.images = images;
        this.ids = ids;
        this.author = author;
    }

    @Override
    public DecisionResult<DeployStackResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        StackSpec spec = request.getStack();
        checkStructure(spec);
        Optional<NamedObject> existing = StackMembers.findRecord(pending, spec.getName());
        Stack current = existing.map(NamedObject::getStack)
                .filter(stack -> StackStates.isInProgress(stack.getRollout())
                        || !StackMembers.services(pending, spec.getName()).isEmpty())
                .orElse(Stack.getDefaultInstance());
        boolean replaces = StackStates.isInProgress(current.getRollout());
        StackRollout unfinished = replaces ? current.getRollout() : StackRollout.getDefaultInstance();

        TransactionBuilder transaction = new TransactionBuilder(pending, nowMillis);
        StackDomains.cancelHandovers(transaction, unfinished.getStepsList());
        DeployStackResponse.Builder response = DeployStackResponse.newBuilder();
        StackRollout.Builder rollout = StackRollout.newBuilder()
                .setIndex(pending.index() + 1)
                .setState(RolloutState.ROLLOUT_STATE_UPDATING)
                .setAuthor(author)
                .setStartedAt(StateTime.wallTime(pending, nowMillis))
                .addAllReplacedFileIds(unfinished.getReplacedFileIdsList())
                .addAllReplacedBackupPolicies(unfinished.getReplacedBackupPoliciesList())
                .addAllNewObjectIds(unfinished.getNewObjectIdsList());
        new StackObjects(transaction, ids, rollout, response).apply(spec);
        if (scope.isEmpty()) {
            new StackBackups(transaction).deploy(spec, request.getPrune(), rollout, response);
        }
        FileConsumers consumers = new FileConsumers(transaction.state(), rollout.getReplacedFileIdsList());
        rollout.addAllSteps(
                new StackPlanBuilder(transaction, ids, images, consumers, response).build(request,
                        StackStates.deployed(current),
                        unfinished));
        for (StackChange change : response.getChangesList()) {
            if (change.getEffect() == StackChange.Effect.CREATED && KINDS_UNDER_QUOTA.contains(change.getKind())) {
                QuotaCheck.requireRoom(pending, change.getKind(), change.getName());
            }
        }

        if (scope.isPresent()) {
            rollout.setDeployScope(scope.get());
            keepDependencies(rollout, current);
        }
        acknowledgeRollbacks(transaction, spec);

        Stack.Builder next = Stack.newBuilder().setRollout(rollout);
        if (current.hasPathSurvey()) {
            next.setPathSurvey(current.getPathSurvey()); // Only a deployment that starts tasks has a new one.
        }
        StackStates.lastCompleted(current).ifPresent(next::setPrevious);
        boolean hasChanges = replaces || rollout.getReplacedFileIdsCount() > 0
                || rollout.getReplacedBackupPoliciesCount() > 0
                || rollout.getStepsList().stream().anyMatch(ReadySteps::isUnfinished);
        if (hasChanges) {
            next.addAllHistory(HistoryRecorder.withNew(pending, spec.getName(), current, rollout.build(),
                    request.getMessage()));
        } else {
            requireImagesUpToDate();
            next.addAllHistory(current.getHistoryList());
            for (Service service : StackMembers.services(pending, spec.getName())) {
                ServingRecords.currentFailure(pending, service)
                        .ifPresent(failure -> response.addFailedRequests(service.getName() + ": " + failure));
            }
        }
        // Also store the stack if only its dependencies or deployed settings change, or to confirm the state after a
        // rollback as the desired one.
        if (hasChanges || current.getRollout().getState() != RolloutState.ROLLOUT_STATE_COMPLETED
                || !StackStates.dependencies(current).equals(StackStates.dependencies(next.build()))
                || !StackStates.deployed(current).equals(StackStates.deployed(next.build()))) {
            String id = existing.map(NamedObject::getId).orElseGet(ids::next);
            ReconcileStack.begin(transaction, ids,
                    NamedObject.newBuilder().setId(id).setName(spec.getName()).setStack(next).build());
            response.addAllWarnings(JobWarnings.of(transaction.state(),
                    transaction.state().object(id).orElseThrow().getStack().getRollout(), nowMillis));
        }
        return new DecisionResult<>(transaction.mutations(), Optional.empty(), response
                .setRolloutIndex(hasChanges ? rollout.getIndex() : 0)
                .setIndex(NextState.index(pending, transaction.mutations()))
                .build());
    }

    private void requireImagesUpToDate() throws RejectedException {
        for (Map.Entry<String, ResolvedImage> image : new TreeMap<>(images).entrySet()) {
            try {
                image.getValue().requireUpToDate();
            } catch (RejectedException rejection) {
                throw rejection.withPrefix(ServiceMessage.subject(image.getKey()));
            }
        }
    }

    /** A deployer cannot change dependencies, not even by omitting a service from the files. */
    private static void keepDependencies(StackRollout.Builder rollout, Stack current) {
        Map<String, List<String>> dependencies = StackStates.dependencies(current);
        for (StackStep.Builder step : rollout.getStepsBuilderList()) {
            step.clearDependsOn().addAllDependsOn(dependencies.getOrDefault(step.getServiceName(), List.of()));
        }
    }

    /** A service whose files were reverted gets no new rollout, so its automatic rollback would be reported forever. */
    private static void acknowledgeRollbacks(TransactionBuilder transaction, StackSpec spec) {
        for (StackService defined : spec.getServicesList()) {
            Optional<Rollout> rollback = transaction.state().serviceByName(defined.getSpec().getName())
                    .flatMap(service -> transaction.state().rollout(service.getId()))
                    .filter(rollout -> RolloutStates.isRollback(rollout) && rollout.hasFailure());
            if (rollback.isPresent() && !rollback.get().getAcknowledged()) {
                transaction.add(List.of(
                        Mutation.newBuilder().setPutRollout(rollback.get().toBuilder().setAcknowledged(true)).build()));
            }
        }
    }

    public static void checkStructure(StackSpec spec) throws RejectedException {
        RequestChecks.requireValid(() -> StackValidation.checkStructure(spec));
    }
}
