package dev.mure.manager.planning.stack;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Whose turn it is. On the way back nobody waits for those that it depends on: one of them is broken, and may get well only when the others are
 * back.
 */
public final class ReadySteps {

    private final ClusterState state;
    private final List<StackStep> steps;
    private final boolean back;
    private final JobWaits jobs;
    private final SortedMap<String, StackStep> byName = new TreeMap<>();
    /** What each depends on that is not done, also through services that don't change. */
    private final SortedMap<String, List<String>> dependencies = new TreeMap<>();

    /** @param rollout with its steps in their {@link StackOrder} */
    public ReadySteps(ClusterState state, StackRolloutOrBuilder rollout, JobWaits jobs) {
        this.state = state;
        this.steps = List.copyOf(rollout.getStepsList());
        this.back = StackStates.rollback(rollout);
        this.jobs = jobs;
        for (StackStep step : steps) {
            byName.put(step.getServiceName(), step);
            dependencies.put(step.getServiceName(), back
                    ? List.of()
                    : named(step.getDependsOnList())
                            .flatMap(other -> isOpen(other) ? Stream.of(other.getServiceName()) : dependencies(other))
                            .distinct()
                            .toList());
        }
    }

    /** Whether something is still to become of it. */
    public static boolean isOpen(StackStep step) {
        return step.getProgress() == Progress.WAITING || step.getProgress() == Progress.UNDER_WAY;
    }

    /** The services that one waits for; none when its turn has come, unless {@link JobWaits} holds it back. */
    public List<String> awaited(StackStep step) {
        if (back && StackRollbackPlan.isUnfinishedJob(state, step)) {
            return List.of();
        }
        if (!step.getGoes()) {
            // A port is free with the turn of who had it, a volume when its tasks have stopped.
            Stream<String> givers = named(step.getTakesOverFromList())
                    .filter(giver -> giver.getGoes() ? isOpen(giver) : giver.getProgress() == Progress.WAITING)
                    .map(StackStep::getServiceName);
            return Stream.concat(dependencies(step), givers).distinct().toList();
        }
        // It serves as long as it can: until all others are done, or the first that takes over from it is due.
        return steps.stream()
                .filter(taker -> taker.getTakesOverFromList().contains(step.getServiceName()))
                .findFirst()
                .map(this::dependencies)
                .orElseGet(() -> steps.stream().filter(other -> !other.getGoes() && isOpen(other))
                        .filter(other -> !back || jobs.holder(other).isEmpty()
                                || other.getDependsOnList().contains(step.getServiceName()))
                        .map(StackStep::getServiceName))
                .toList();
    }

    private Stream<String> dependencies(StackStep step) {
        return dependencies.getOrDefault(step.getServiceName(), List.of()).stream();
    }

    private Stream<StackStep> named(List<String> names) {
        return names.stream().flatMap(name -> Optional.ofNullable(byName.get(name)).stream());
    }
}
