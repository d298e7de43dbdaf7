package dev.mure.manager.planning.judging;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stack.Deployments;
import dev.mure.manager.planning.storage.location.DataUpgrades;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutOrBuilder;
import dev.mure.v1.Service;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides which fronts judge the update of a backend. A backend is a stack's service without a domain, and its fronts
 * are the services with a domain that depend on it, directly or not.
 */
public final class Fronts {

    private Fronts() {}

    /** True if the rollout is judged by the requests to other services. */
    public static boolean judge(Service service, RolloutOrBuilder rollout) {
        return rollout.getWatch().getFrontsCount() > 0 && acceptsVerdict(service, rollout);
    }

    private static boolean acceptsVerdict(Service service, RolloutOrBuilder rollout) {
        return !service.getRemoved() && !FailingRevisions.servesRequests(service)
                && rollout.getPolicy().getFailureAction() == FailureAction.ROLLBACK
                && !rollout.getPolicy().getNoJudge();
    }

    /** Returns the names of the fronts that can judge an update. A front that is updated too has its own watch. */
    static List<String> select(ClusterState state, Service service, RolloutOrBuilder rollout) {
        if (!acceptsVerdict(service, rollout)) {
            return List.of();
        }
        List<String> fronts = new ArrayList<>();
        for (Service front : named(state, Dependencies.inStackOf(state, service).keySet())) {
            if (FailingRevisions.servesRequests(front) && Dependencies.of(state, front).contains(service)
                    && state.tasksOfService(front.getId()).stream().anyMatch(TaskStates::isDesired)
                    && !Deployments.alsoUpdates(state, service, front)
                    && !isUpdatedSince(state, front, rollout.getStartedClockMillis())) {
                fronts.add(front.getName());
            }
        }
        return fronts.isEmpty() || mayDowngradeData(state, service, rollout) ? List.of() : fronts;
    }

    /** A rollback goes further back than the replaced revision unless that one is good. */
    private static boolean mayDowngradeData(ClusterState state, Service service, RolloutOrBuilder rollout) {
        return goodRevision(state, service, rollout.getFromRevision()).map(Stream::of)
                .orElseGet(() -> state.revisionsOf(service.getId()).stream())
                .anyMatch(target -> DataUpgrades.isDowngrade(state, service, target));
    }

    static Optional<Revision> goodRevision(ClusterState state, Service service, long number) {
        return state.revision(service.getId(), number).filter(old -> old.getStable() && !old.getRejected());
    }

    /** False once a front has changed, or a later update behind it could cause its errors. */
    static boolean canStillJudge(ClusterState state, Service service, Rollout rollout) {
        long completed = rollout.getWatch().getCompletedClockMillis();
        return select(state, service, rollout).containsAll(rollout.getWatch().getFrontsList())
                && (completed == 0 || others(state, rollout).stream().noneMatch(
                        other -> isUpdatedSince(state, other, completed)
                                && !Deployments.alsoUpdates(state, service, other)));
    }

    private static boolean isUpdatedSince(ClusterState state, Service service, long sinceMillis) {
        return state.rollout(service.getId()).filter(rollout -> rollout.getStartedClockMillis() >= sinceMillis
                || (RolloutStates.isMonitored(rollout) && !RolloutStates.isRollback(rollout))).isPresent();
    }

    /** True if a backend answers for the front's errors since a state time: it is watched, or was rolled back for them. */
    public static boolean hasJudgedSince(ClusterState state, Service front, long sinceMillis) {
        if (!FailingRevisions.servesRequests(front)) {
            return false;
        }
        for (Service backend : Dependencies.of(state, front)) {
            Rollout rollout = state.rollout(backend.getId()).orElseGet(Rollout::getDefaultInstance);
            boolean rolledBack = RolloutStates.isRollback(rollout) && Verdicts.isFailing(rollout.getVerdict())
                    && (RolloutStates.isInProgress(rollout)
                            || StateTime.clockMillis(state, rollout.getCompletedAt()) >= sinceMillis);
            if ((rolledBack || rollout.getWatch().getFrontsList().contains(front.getName()))
                    && !FailingRevisions.servesRequests(backend)
                    && !isUpdatedSince(state, front, rollout.getStartedClockMillis())) {
                return true;
            }
        }
        return false;
    }

    /** Adds the deployment's other backends to a verdict, because the requests cannot tell them apart. */
    static Rollout withOtherSuspects(ClusterState state, Service service, Rollout rollout) {
        List<String> names = others(state, rollout).stream()
                .filter(other -> !other.hasJob() && Deployments.alsoUpdates(state, service, other)
                        && Deployments.stackThatDeployed(state, other).isPresent())
                .map(Service::getName).toList();
        String suffix = names.isEmpty() ? "" : "; the deployment also updated " + String.join(", ", names);
        return rollout.toBuilder()
                .setVerdict(rollout.getVerdict().toBuilder().setSummary(rollout.getVerdict().getSummary() + suffix))
                .build();
    }

    static List<String> ids(ClusterState state, Rollout rollout) {
        return named(state, rollout.getWatch().getFrontsList()).stream().map(Service::getId).toList();
    }

    /** Returns the other services that the watched requests may need: the fronts and their dependencies. */
    static List<Service> others(ClusterState state, Rollout rollout) {
        return named(state, rollout.getWatch().getFrontsList()).stream()
                .flatMap(front -> Stream.concat(Stream.of(front), Dependencies.of(state, front).stream()))
                .filter(other -> !other.getId().equals(rollout.getServiceId())).distinct().toList();
    }

    private static List<Service> named(ClusterState state, Collection<String> names) {
        return names.stream().flatMap(name -> state.serviceByName(name).stream()).toList();
    }
}
