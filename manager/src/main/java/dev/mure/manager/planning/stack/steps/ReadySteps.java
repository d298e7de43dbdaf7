package dev.mure.manager.planning.stack.steps;

import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.StackOrder;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackServiceView.WaitReason;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Determines which steps of a stack rollout may start, and why the others wait. In a rollback no step waits for its
 * dependencies, because one of them is broken and may recover only after the others are rolled back.
 */
public final class ReadySteps {

    /**
     * The reason why a step has not started.
     *
     * @param services the names of the services that it waits for; at least one
     */
    public record StepWait(WaitReason reason, List<String> services) {}

    private final ClusterState state;
    private final List<StackStep> steps;
    private final boolean rollback;
    private final JobWaits jobWaits;
    private final SortedMap<String, StackStep> byName = new TreeMap<>();
    private final ProvisionalDependencies provisional;
    private final StopsBeforeJobs stops;
    private final long nowMillis;
    /** The dependencies of each service, including those reached through finished steps. */
    private final SortedMap<String, List<String>> dependencies = new TreeMap<>();

    /**
     * Evaluates the steps of a rollout.
     *
     * @param rollout a rollout whose steps are in {@link StackOrder}
     */
    public ReadySteps(ClusterState state, StackRolloutOrBuilder rollout, long nowMillis) {
        this.state = state;
        this.steps = List.copyOf(rollout.getStepsList());
        this.rollback = StackStates.isRollback(rollout);
        this.jobWaits = new JobWaits(state, rollout, nowMillis);
        this.provisional = new ProvisionalDependencies(state, rollout, nowMillis);
        this.stops = new StopsBeforeJobs(state, rollback ? List.of() : steps); // A rollback runs no job.
        this.nowMillis = nowMillis;
        for (StackStep step : steps) {
            byName.put(step.getServiceName(), step);
            dependencies.put(step.getServiceName(), rollback
                    ? List.of()
                    : stepsNamed(step.getDependsOnList())
                            .flatMap(other -> Stream.concat(Stream.of(other),
                                    isUnfinished(other) ? Stream.empty() : dependencies(other)))
                            .map(StackStep::getServiceName)
                            .distinct()
                            .toList());
        }
    }

    /** True if the step is waiting or in progress. */
    public static boolean isUnfinished(StackStep step) {
        return step.getProgress() == Progress.WAITING || step.getProgress() == Progress.UNDER_WAY;
    }

    public JobWaits jobWaits() {
        return jobWaits;
    }

    /** Returns the reason why a waiting step cannot start; empty if it can. */
    public Optional<StepWait> waitOf(StackStep step) {
        return waitForServices(step)
                .or(() -> jobWaits.blockingJob(step).map(job -> new StepWait(WaitReason.RUNNING_JOB, List.of(job))));
    }

    /** True if the step waits for the named service, and for no other service or job. */
    public boolean waitsOnlyFor(StackStep step, String service) {
        return waitForServices(step).filter(wait -> wait.services().equals(List.of(service))).isPresent()
                && jobWaits.blockingJob(step).isEmpty();
    }

    private Optional<StepWait> waitForServices(StackStep step) {
        if (rollback && StackRollbackPlan.isUnfinishedJob(state, step)) {
            return Optional.empty();
        }
        List<String> awaited = awaitedSteps(step);
        if (!awaited.isEmpty()) {
            // A step that is done is awaited only while its health is provisional.
            boolean unfinished = stepsNamed(awaited).anyMatch(ReadySteps::isUnfinished);
            return Optional
                    .of(new StepWait(unfinished ? WaitReason.OTHER_STEPS : WaitReason.DEPENDENCY_HEALTH, awaited));
        }
        List<String> stopping = step.getGoes() ? List.of() : stops.awaitedBy(step);
        return stopping.isEmpty() ? Optional.empty() : Optional.of(new StepWait(WaitReason.DEPENDENT_STOP, stopping));
    }

    private List<String> awaitedSteps(StackStep step) {
        if (!step.getGoes()) {
            // A port is free once its previous owner's step has started; a volume is free once that service's tasks
            // have stopped.
            Stream<String> previousOwners = stepsNamed(step.getTakesOverFromList())
                    .filter(owner -> owner.getGoes() ? isUnfinished(owner) : owner.getProgress() == Progress.WAITING)
                    .map(StackStep::getServiceName);
            return Stream.concat(awaitedDependencies(step), previousOwners).distinct().toList();
        }
        // A service that is being removed serves as long as possible: until all other steps are done, or until the
        // first step that takes over from it is due.
        return steps.stream()
                .filter(newOwner -> newOwner.getTakesOverFromList().contains(step.getServiceName()))
                .findFirst()
                .map(this::awaitedDependencies)
                .orElseGet(() -> steps.stream().filter(other -> !other.getGoes() && isUnfinished(other))
                        .filter(other -> !rollback || jobWaits.blockingJob(other).isEmpty()
                                || other.getDependsOnList().contains(step.getServiceName()))
                        .map(StackStep::getServiceName))
                .toList();
    }

    /** Returns the failure of a step if a job has waited for its stop in vain, or a dependent for its health. */
    public Optional<StepStatus> failureOf(StackStep step) {
        Optional<StepStatus> stuck = stops.failure(step, nowMillis);
        if (stuck.isPresent() || rollback || isUnfinished(step)) {
            return stuck;
        }
        return provisional.failure(step).filter(_ -> steps.stream()
                .anyMatch(other -> awaitedDependencies(other).anyMatch(step.getServiceName()::equals)));
    }

    /** Returns the unfinished dependencies, or else those whose health is provisional. */
    private Stream<String> awaitedDependencies(StackStep step) {
        if (stops.goesFirst(step)) {
            return Stream.empty();
        }
        List<StackStep> awaited = dependencies(step).filter(ReadySteps::isUnfinished).toList();
        if (awaited.isEmpty() && step.getProgress() == Progress.WAITING && provisional.startsTasks(step)) {
            awaited = dependencies(step).filter(provisional::isAwaited).toList();
        }
        return awaited.stream().map(StackStep::getServiceName);
    }

    private Stream<StackStep> dependencies(StackStep step) {
        return stepsNamed(dependencies.getOrDefault(step.getServiceName(), List.of()));
    }

    private Stream<StackStep> stepsNamed(List<String> names) {
        return names.stream().flatMap(name -> Optional.ofNullable(byName.get(name)).stream());
    }
}
