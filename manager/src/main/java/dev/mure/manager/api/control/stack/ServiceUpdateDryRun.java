package dev.mure.manager.api.control.stack;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.control.service.ServiceViews;
import dev.mure.manager.api.control.service.UpdateDifferences;
import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ShutdownDelay;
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
record ServiceUpdateDryRun(TransactionBuilder trial, IdSource ids, Service present, Consumer<List<String>> warnings) {

    /** Completes the step's next version, and returns true if the service has to be updated. */
    boolean run(StackStep.Builder step, StackChange.Builder change) throws RejectedException {
        ClusterState before = trial.state();
        ServiceSpec old = new ServiceViews(before).spec(present);
        ServiceVersion.Builder next = step.getNextBuilder();
        boolean namesReplicas = next.getSpec().getReplicated().hasReplicas();
        if (!namesReplicas && !step.getDeployed().getNamesReplicas()) {
            keepReplicas(next, old);
        } else if (isScheduledRun(step, old)) {
            warnings.accept(
                    List.of("was scaled up from 0 and has a run in progress, so it keeps its replicas this time"));
            next.setDeployed(step.getDeployed());
            return false;
        }
        DecisionResult<UpdateServiceResponse> updated = new StepApplier(trial, ids).update(present, next.build());
        Effect effect = updated.answer().getEffect();
        Service after = trial.state().service(present.getId()).orElseThrow();
        ServiceSpec stored = new ServiceViews(trial.state()).spec(after);
        next.setDeployed(ManualChanges.record(stored, namesReplicas))
                .setKeepsTasks(new CurrentSpec(before, present).run() == new CurrentSpec(trial.state(), after).run());
        warnings.accept(updated.answer().getWarningsList());

        if (effect == Effect.RESUMED) {
            change.addDifferences("its paused update is resumed");
        }
        boolean abandoned = JobRuns.isAbandoned(before, present, step.getDeployed());
        if (abandoned) {
            change.addDifferences("its last run did not complete");
        }
        List<String> differences = UpdateDifferences.of(before, present, stored, updated.mutations());
        change.addAllDifferences(differences);
        boolean stopsTasks = !next.getKeepsTasks()
                || after.getReplicated().getReplicas() < present.getReplicated().getReplicas();
        if (stopsTasks && ShutdownDelay.millis(after) > 0) {
            change.setShutdownDelay(Durations.fromMillis(ShutdownDelay.millis(after)));
        }
        List<String> overwritten = ManualChanges.overwritten(step.getDeployed(), old, stored);
        if (!overwritten.isEmpty()) {
            warnings.accept(List.of("the deployment overwrites what was changed by hand: "
                    + overwritten.stream().map(path -> described(path, differences))
                            .collect(Collectors.joining(", "))));
        }
        return abandoned || effect != Effect.UNCHANGED;
    }

    private static void keepReplicas(ServiceVersion.Builder next, ServiceSpec old) {
        ServiceSpec.ModeCase mode = next.getSpec().getModeCase();
        if (old.hasReplicated()
                && (mode == ServiceSpec.ModeCase.REPLICATED || mode == ServiceSpec.ModeCase.MODE_NOT_SET)) {
            next.setKeepsReplicas(true).getSpecBuilder().setReplicated(old.getReplicated());
        }
    }

    /**
     * Detects a run started by an external scheduler: the file specifies 0 replicas and no restarts, and the scheduler
     * scales the service up. Such a run is not interrupted just to reset the replica count.
     */
    private boolean isScheduledRun(StackStep.Builder step, ServiceSpec old) throws RejectedException {
        ServiceSpec wanted = step.getNext().getSpec();
        if (!wanted.getReplicated().hasReplicas() || wanted.getReplicated().getReplicas() > 0
                || old.getTask().getRestart().getCondition() != RestartPolicy.Condition.NONE
                || !ManualChanges.overwritten(step.getDeployed(), old, wanted).contains(ManualChanges.REPLICAS)
                || trial.state().tasksOfService(present.getId()).stream()
                        .noneMatch(task -> EffectiveTaskState.holds(trial.state(), task))) {
            return false;
        }
        ServiceVersion.Builder unscaled = step.getNext().toBuilder();
        keepReplicas(unscaled, old);
        return new StepApplier(trial.branch(), ids).update(present, unscaled.build()).answer()
                .getEffect() == Effect.UNCHANGED;
    }

    /**
     * Describes an overwritten setting. Omits the values of environment variables, because they often hold passwords
     * and a deployment's output ends up in CI logs.
     */
    private static String described(String path, List<String> differences) {
        if (ManualChanges.isContent(path)) {
            return "the content of " + path;
        }
        return differences.stream().filter(line -> line.startsWith(path + ": ") && !path.contains(".env."))
                .findFirst().orElse(path);
    }
}
