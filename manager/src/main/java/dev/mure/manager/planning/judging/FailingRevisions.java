package dev.mure.manager.planning.judging;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.FailingRequests;
import dev.mure.v1.Mutation;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Marks the revisions that fail the requests to their service's domains, by the nodes' counts of the last minute. A
 * mark only informs operators. It stays until requests succeed, because a site that nobody visits is not fixed.
 */
public final class FailingRevisions {

    /** A fifth, so that one broken task among a few is reported. */
    private static final double FAILING_RATIO = 0.2;
    private static final int MIN_ERRORS = 5;
    /** Fewer errors suffice if they are most of the requests. */
    private static final int MIN_ERRORS_IF_MOST = 3;
    /** Lower than the ratio that sets a mark, so that the mark does not flap. */
    private static final double RECOVERED_RATIO = 0.1;

    private FailingRevisions() {}

    /** True if the service's tasks get requests, rather than only its domains' redirects. */
    public static boolean servesRequests(Service service) {
        return !service.getRemoved()
                && service.getEndpoint().getDomainsList().stream().anyMatch(domain -> domain.getRedirect().isEmpty());
    }

    /** Returns the service's marked revisions that are in use, oldest first. */
    public static List<Revision> of(ClusterState state, Service service) {
        return servesRequests(service)
                ? state.revisionsOf(service.getId()).stream()
                        .filter(revision -> revision.hasFailing() && isInUse(state, service, revision))
                        .toList()
                : List.of();
    }

    /** The current revision is in use between the restarts of its tasks too. */
    static boolean isInUse(ClusterState state, Service service, Revision revision) {
        boolean current = revision.getNumber() == service.getRevision();
        return servesRequests(service) && state.tasksOfService(service.getId()).stream()
                .anyMatch(task -> task.getRevision() == revision.getNumber()
                        && (current
                                ? EffectiveTaskState.fillsSlot(state, task)
                                : EffectiveTaskState.mayBeRunning(state, task)));
    }

    /** Returns the mutations that set and clear marks, and that update the {@link ServingRecords}. */
    public static List<Mutation> update(ClusterState state, Collection<RequestsCounted> responses, long nowMillis) {
        Map<RecentRequests.Key, RecentRequests> recent = RecentRequests.of(responses);
        List<Mutation> mutations = new ArrayList<>();
        for (Service service : state.services()) {
            for (Revision revision : state.revisionsOf(service.getId())) {
                RecentRequests requests = recent
                        .getOrDefault(new RecentRequests.Key(service.getId(), revision.getNumber()),
                                RecentRequests.NONE);
                RequestCounts counts = requests.lastMinute();
                Revision next = ServingRecords.updated(state, service, revision,
                        revision.getNumber() == service.getRevision()
                                ? requestsOfCurrent(state, revision, recent).orElse(requests)
                                : requests,
                        nowMillis);
                if (!revision.hasFailing() && isFailing(counts) && isInUse(state, service, revision)) {
                    next = next.toBuilder().setFailing(FailingRequests.newBuilder()
                            .setSince(StateTime.wallTime(state, nowMillis))
                            .setSummary(ServingRecords.describe(revision, counts) + " in a minute")).build();
                } else if (revision.hasFailing() && (hasRecovered(counts) || !isInUse(state, service, revision))) {
                    next = next.toBuilder().clearFailing().build();
                }
                if (!next.equals(revision)) {
                    mutations.add(Mutation.newBuilder().setPutRevision(next).build());
                }
            }
        }
        return mutations;
    }

    /** Tasks keep their revision if an equal one becomes current, so the requests may be counted for an older one. */
    private static Optional<RecentRequests> requestsOfCurrent(ClusterState state, Revision current,
            Map<RecentRequests.Key, RecentRequests> recent) {
        if (state.tasksOfService(current.getServiceId()).stream()
                .anyMatch(task -> task.getRevision() == current.getNumber() && TaskStates.isRunning(task))) {
            return Optional.empty();
        }
        return state.tasksOfService(current.getServiceId()).stream()
                .filter(task -> TaskStates.isDesired(task) && TaskStates.isRunning(task))
                .map(Task::getRevision).distinct()
                .filter(number -> state.revision(current.getServiceId(), number)
                        .filter(other -> CurrentSpec.equal(other, current)).isPresent())
                .findFirst().map(number -> recent.get(new RecentRequests.Key(current.getServiceId(), number)));
    }

    private static boolean isFailing(RequestCounts counts) {
        long errors = counts.getErrors();
        return (errors >= MIN_ERRORS && errors >= FAILING_RATIO * counts.getRequests())
                || (errors >= MIN_ERRORS_IF_MOST && 2 * errors > counts.getRequests());
    }

    /** False without requests. */
    private static boolean hasRecovered(RequestCounts counts) {
        return counts.getErrors() < RECOVERED_RATIO * counts.getRequests();
    }
}
