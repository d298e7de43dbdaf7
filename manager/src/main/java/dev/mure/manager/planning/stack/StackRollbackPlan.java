package dev.mure.manager.planning.stack;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.List;

/** The steps by which a stack becomes what it was. Services whose turn had not come are so still. */
public final class StackRollbackPlan {

    private StackRollbackPlan() {}

    public static List<StackStep> of(ClusterState state, List<StackStep> steps) {
        List<StackStep> back = steps.stream().map(step -> of(state, step)).toList();
        List<StackStep> handed = ResourceHandovers.noted(state, back);
        // Those who would wait for each other are refused their ports instead, and say so.
        boolean possible =
                StackOrder.of(handed.stream().map(step -> step.toBuilder().clearDependsOn().build()).toList())
                        .circle().isEmpty();
        return (possible ? handed : back).stream().map(step -> step.toBuilder().clearNext().build()).toList();
    }

    private static StackStep of(ClusterState state, StackStep forward) {
        StackStep.Builder step = forward.toBuilder().clearNext().clearGoes().clearTakesOverFrom().clearProgress();
        if (!step.getTouched()) {
            return step.build();
        }
        if (changedOnlyFiles(forward)) {
            return step.setProgress(Progress.WAITING).build();
        }
        step.clearFilesOnly();
        ServiceSpec before = step.getBefore().getSpec();
        if (!step.hasBefore() || isUnfinishedJob(state, forward)) {
            return step.setGoes(true).setProgress(Progress.WAITING).build();
        }
        // What a job did can't be undone, and with its old spec it would run once more.
        return before.hasReplicatedJob() || before.hasGlobalJob()
                ? step.build()
                : step.setNext(step.getBefore()).setProgress(Progress.WAITING).build();
    }

    /** False also where a deployment that this one replaced has changed more of the service. */
    public static boolean changedOnlyFiles(StackStep step) {
        return step.getFilesOnly() && step.hasBefore() && !step.getBefore().hasSpec();
    }

    /** Such a job is dealt with as soon as it does not run: else it would retry against the previous release. */
    public static boolean isUnfinishedJob(ClusterState state, StackStep step) {
        return step.getTouched() && state.serviceByName(step.getServiceName())
                .filter(service -> service.hasJob() && startedRun(step, service) && !JobRuns.isFinished(state, service))
                .isPresent();
    }

    /** Whether the step's turn gave the service a new revision, or took over a job that was left unfinished. */
    static boolean startedRun(StackStep step, Service service) {
        return service.getRevision() != step.getBefore().getRevision()
                || step.getBefore().getDeployed().getUnfinishedRevision() > 0;
    }
}
