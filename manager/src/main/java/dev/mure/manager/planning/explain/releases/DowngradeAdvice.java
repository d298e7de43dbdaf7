package dev.mure.manager.planning.explain.releases;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.storage.location.DataUpgrades;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.util.Optional;

/** Advises on a rollback whose image fails on the data of a newer one. Neither a retry nor an older image would help. */
public final class DowngradeAdvice {
    private DowngradeAdvice() {}

    /** Returns the advice for a stack's rollback as one line; empty if the rollback has not failed on data. */
    public static String describe(ClusterState state, StackRollout rollback) {
        return ofStack(state, rollback).map(advice -> advice.text() + ": " + advice.command()).orElse("");
    }

    public static Optional<Advice> ofStack(ClusterState state, StackRollout rollback) {
        return rollback.getStepsList().stream().filter(step -> step.getProgress() == StackStep.Progress.FAILED)
                .flatMap(step -> state.serviceByName(step.getServiceName()).stream())
                .flatMap(service -> ofService(state, service).stream()).findFirst();
    }

    public static Optional<Advice> ofService(ClusterState state, Service service) {
        return DataUpgrades.leftByFailedRollback(state, service).map(left -> {
            String image = left.getTask().getContainer().getImage();
            String text = "the earlier image of " + service.getName() + " may not read the data that " + image
                    + " has written: restore the data from a backup, or deploy forward to " + image;
            return StackLabel.stackOf(service.getLabelsList())
                    .flatMap(stack -> state.objectNamed(NamedObject.KindCase.STACK, stack))
                    .map(stack -> new Advice(text,
                            new FailedDeployment(state, stack.getName(), stack.getStack().getRollout()).command()))
                    .orElseGet(() -> new Advice(text,
                            "mure service update --image " + ShellQuoting.quote(image) + ' ' + service.getName()));
        });
    }
}
