package dev.mure.manager.operations.stack;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateDifferences;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ShutdownDelay;
import dev.mure.spec.SpecDifference;
import dev.mure.v1.Difference;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackStep;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Evaluates the update of an existing service on a copy of the state: computes the differences, determines the replica
 * count, and reports the manual changes that would be overwritten.
 *
 * @param warnings receives the warnings about the service
 */
record ServiceUpdateDryRun(TransactionBuilder dryRun, Service service, UpdateDifferences differences,
        Consumer<List<String>> warnings) {

    /** Completes the step's next version, and returns true if the service has to be updated. */
    boolean run(StackStep.Builder step, StackChange.Builder change) throws RejectedException {
        ClusterState before = dryRun.state();
        ServiceSpec oldSpec = new ServiceViews(before).spec(service);
        ServiceVersion.Builder next = step.getNextBuilder();
        boolean specifiesReplicas = next.getSpec().getReplicated().hasReplicas();
        if (!specifiesReplicas && !step.getDeployed().getNamesReplicas()) {
            keepReplicas(next, oldSpec);
        } else if (isScheduledRun(step, oldSpec)) {
            warnings.accept(
                    List.of("was scaled up from 0 and has a run in progress, so it keeps its replicas this time"));
            next.setDeployed(step.getDeployed());
            return false;
        }
        DecisionResult<UpdateServiceResponse> updated = new ServiceChanges(dryRun).update(service, next.build(), false);
        Effect effect = updated.response().getEffect();
        Service after = dryRun.state().service(service.getId()).orElseThrow();
        ServiceSpec stored = new ServiceViews(dryRun.state()).spec(after);
        next.setDeployed(ManualChanges.record(stored, specifiesReplicas))
                .setKeepsTasks(new CurrentSpec(before, service).run() == new CurrentSpec(dryRun.state(), after).run());
        warnings.accept(updated.response().getWarningsList());

        if (effect == Effect.RESUMED) {
            change.addDifferences("its paused update is resumed");
        }
        boolean abandoned = JobRuns.isAbandoned(before, service, step.getDeployed());
        if (abandoned) {
            change.addDifferences("its last run did not complete");
        }
        change.addAllDifferences(differences.asLines(before, service, stored, updated.mutations()));
        StackDryRun.describeSlots(dryRun.state(), after, change);
        boolean stopsTasks = !next.getKeepsTasks()
                || after.getReplicated().getReplicas() < service.getReplicated().getReplicas();
        if (stopsTasks && ShutdownDelay.millis(after) > 0) {
            change.setShutdownDelay(Durations.fromMillis(ShutdownDelay.millis(after)));
        }
        if (!next.getKeepsTasks() && TaskPolicies.hasPrimaryCommand(dryRun.state(), after)) {
            before.tasksOfService(service.getId()).stream().filter(task -> EffectiveTaskState.isPrimary(before, task))
                    .forEach(task -> change.addPrimarySlots(task.getSlot()));
        }
        List<String> overwritten = ManualChanges.overwritten(step.getDeployed(), oldSpec, stored);
        if (!overwritten.isEmpty()) {
            List<Difference> changes = differences.asData(before, service, stored, updated.mutations());
            warnings.accept(List.of("the deployment overwrites what was changed by hand: "
                    + overwritten.stream().map(path -> describe(path, changes))
                            .collect(Collectors.joining(", "))));
        }
        return abandoned || effect != Effect.UNCHANGED;
    }

    private static void keepReplicas(ServiceVersion.Builder next, ServiceSpec oldSpec) {
        ServiceSpec.ModeCase mode = next.getSpec().getModeCase();
        if (oldSpec.hasReplicated()
                && (mode == ServiceSpec.ModeCase.REPLICATED || mode == ServiceSpec.ModeCase.MODE_NOT_SET)) {
            next.setKeepsReplicas(true).getSpecBuilder().setReplicated(oldSpec.getReplicated());
        }
    }

    /**
     * Detects a run started by an external scheduler: the file specifies 0 replicas and no restarts, and the scheduler
     * scales the service up. Such a run is not interrupted just to reset the replica count.
     */
    private boolean isScheduledRun(StackStep.Builder step, ServiceSpec oldSpec) throws RejectedException {
        ServiceSpec desired = step.getNext().getSpec();
        if (!desired.getReplicated().hasReplicas() || desired.getReplicated().getReplicas() > 0
                || oldSpec.getTask().getRestart().getCondition() != RestartPolicy.Condition.NONE
                || !ManualChanges.overwritten(step.getDeployed(), oldSpec, desired).contains(ManualChanges.REPLICAS)
                || dryRun.state().tasksOfService(service.getId()).stream()
                        .noneMatch(task -> EffectiveTaskState.fillsSlot(dryRun.state(), task))) {
            return false;
        }
        ServiceVersion.Builder unscaled = step.getNext().toBuilder();
        keepReplicas(unscaled, oldSpec);
        return new ServiceChanges(dryRun.branch()).update(service, unscaled.build(), false).response()
                .getEffect() == Effect.UNCHANGED;
    }

    /** Describes an overwritten setting. A variable gets only its name. */
    private static String describe(String path, List<Difference> changes) {
        String setting = ManualChanges.describe(path);
        return changes.stream().filter(change -> change.getSetting().equals(setting) && !path.contains(".env."))
                .findFirst().map(SpecDifference::format).orElse(setting);
    }
}
