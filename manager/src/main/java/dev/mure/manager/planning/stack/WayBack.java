package dev.mure.manager.planning.stack;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.List;

/** The steps by which a stack becomes what it was. Services whose turn had not come are so still. */
public final class WayBack {

    private WayBack() {}

    public static List<StackStep> of(ClusterState state, List<StackStep> steps) {
        List<StackStep> back = steps.stream().map(step -> of(state, step)).toList();
        List<StackStep> handed = Handovers.noted(state, back);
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
        ServiceSpec before = step.getBefore().getSpec();
        if (!step.hasBefore() || isUnfinishedJob(state, forward)) {
            return step.setGoes(true).setProgress(Progress.WAITING).build();
        }
        // What a job did can't be undone, and with its old spec it would run once more.
        return before.hasReplicatedJob() || before.hasGlobalJob()
                ? step.build()
                : step.setNext(step.getBefore()).setProgress(Progress.WAITING).build();
    }

    /** It goes at once: else it would go on trying under the old services, and the next deployment would take it for done. */
    public static boolean isUnfinishedJob(ClusterState state, StackStep step) {
        return step.getTouched() && state.serviceByName(step.getServiceName())
                .filter(service -> service.hasJob() && service.getRevision() != step.getBefore().getRevision()
                        && !StepJudge.isFinished(state, service))
                .isPresent();
    }
}
