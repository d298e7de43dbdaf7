package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateDifferences;
import dev.mure.manager.planning.images.Releases;
import dev.mure.manager.planning.orchestrator.OutdatedSlots;
import dev.mure.manager.planning.orchestrator.SurplusSlots;
import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.steps.ReadySteps;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PlannedStackContinuation;
import dev.mure.v1.Service;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackChange.Effect;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Predicts the rest of a stack's deployment or rollback. It applies the real steps to a copy of the state and compares
 * the services, so that a plan cannot differ from what the steps do.
 */
public final class StackDryRun {

    private final ClusterState before;
    private final TransactionBuilder dryRun;
    private final IdSource ids;
    private long lastId;

    /** @param started the state in which the rollout is under way */
    private StackDryRun(ClusterState before, ClusterState started, long nowMillis) {
        this.before = before;
        this.dryRun = new TransactionBuilder(started, nowMillis);
        this.ids = () -> "dry-run-" + ++lastId;
    }

    /**
     * Describes a rollback that a decision has started.
     *
     * @param target the deployment with the targets of its steps
     */
    static List<StackChange> ofRollback(ClusterState before, TransactionBuilder started, String stackId,
            StackRollout target) {
        return new StackDryRun(before, started.state(), started.nowMillis()).finishRollback(stackId, target);
    }

    /** Describes the automatic rollback of a deployment in which a service has just failed. */
    static List<StackChange> ofFailure(ClusterState state, NamedObject stack, Service failed, StackRollout target) {
        StackDryRun run = new StackDryRun(state, state, state.clockMillis());
        ReconcileStack.beginRollback(run.dryRun, run.ids, stack,
                stack.getStack().getRollout().toBuilder().setFailedService(failed.getName()).build(), "");
        return run.finishRollback(stack.getId(), target);
    }

    /** Describes the other steps of the deployment or rollback that waits for the service; empty if there are none. */
    public static Optional<PlannedStackContinuation> after(ClusterState state, Service service, long nowMillis) {
        for (NamedObject stack : state.objects(NamedObject.KindCase.STACK)) {
            StackRollout rollout = stack.getStack().getRollout();
            if (StackStates.isInProgress(rollout) && rollout.getStepsList().stream()
                    .anyMatch(step -> step.getProgress() == StackStep.Progress.UNDER_WAY
                            && step.getServiceName().equals(service.getName()))) {
                StackDryRun run = new StackDryRun(state, state, nowMillis);
                List<StackChange> changes = run.finish(stack.getId()).stream()
                        .filter(name -> !name.equals(service.getName())).map(name -> run.compare(name).build())
                        .filter(change -> change.getEffect() != Effect.UNCHANGED).toList();
                return Optional.of(PlannedStackContinuation.newBuilder().setStack(stack.getName())
                        .addAllSteps(changes).build()).filter(_ -> !changes.isEmpty());
            }
        }
        return Optional.empty();
    }

    private List<StackChange> finishRollback(String stackId, StackRollout target) {
        Map<String, String> targets = new LinkedHashMap<>(StackRollbackPlan.serviceTargets(before, target));
        List<String> unfinished = finish(stackId);
        // The rollback also finds users of withdrawn content. Those outside the stack are hidden from a deployer.
        if (!dryRun.state().object(stackId).orElseThrow().getStack().getRollout().hasDeployScope()) {
            unfinished.forEach(name -> targets.putIfAbsent(name, StackRollbackPlan.PREVIOUS_FILES));
        }
        List<StackChange> changes = new ArrayList<>();
        targets.forEach((name, reason) -> changes.add(compare(name).setReason(reason).build()));
        StackRollbackPlan.volumeTargets(target).forEach((volume, reason) -> changes.add(StackChange.newBuilder()
                .setKind("backup policy").setName(volume).setEffect(Effect.CHANGED).setReason(reason).build()));
        return changes;
    }

    /** Applies the remaining steps, and returns the services of all steps that were unfinished. */
    private List<String> finish(String stackId) {
        NamedObject stack = dryRun.state().object(stackId).orElseThrow();
        StackRollout rollout = stack.getStack().getRollout();
        StackRolloutRound.applyRemainingSteps(dryRun, ids, stack);
        return rollout.getStepsList().stream().filter(ReadySteps::isUnfinished).map(StackStep::getServiceName).toList();
    }

    private StackChange.Builder compare(String name) {
        ClusterState after = dryRun.state();
        Optional<Service> from = before.serviceByName(name);
        Optional<Service> to = after.serviceByName(name);
        StackChange.Builder change = StackChange.newBuilder().setKind("service").setName(name);
        if (to.isEmpty()) {
            return change.setEffect(from.isEmpty() ? Effect.UNCHANGED : Effect.REMOVED);
        }
        Releases.change(before, after, name).ifPresent(change::setRelease);
        if (from.isEmpty()) {
            return describeCreation(after, to.get(), change);
        }
        change.addAllDifferences(UpdateDifferences.WITHOUT_VALUES.asLines(before, from.get(), after, to.get()));
        describeSlots(after, to.get(), change);
        boolean changed = change.getDifferencesCount() > 0 || change.hasReplacedSlots() || change.hasRemovedSlots()
                || from.get().getRevision() != to.get().getRevision();
        return change.setEffect(changed ? Effect.CHANGED : Effect.UNCHANGED);
    }

    /** Adds what a new service runs to its change. */
    static StackChange.Builder describeCreation(ClusterState after, Service created, StackChange.Builder change) {
        if (created.hasReplicated()) {
            change.setReplicas(created.getReplicated().getReplicas());
        }
        return change.setEffect(Effect.CREATED)
                .setImage(new ServiceViews(after).spec(created).getTask().getContainer().getImage());
    }

    /** Adds the slots that an existing service loses, and those whose tasks are replaced, to its change. */
    static void describeSlots(ClusterState after, Service changed, StackChange.Builder change) {
        new SurplusSlots(after, changed).plan().ifPresent(change::setRemovedSlots);
        new OutdatedSlots(after, changed).plan().ifPresent(change::setReplacedSlots);
    }
}
