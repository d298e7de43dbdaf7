package dev.mure.manager.planning.rollback;

import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Tells a service's good releases from its bad ones. A release consists of the revisions that differ only in
 * {@linkplain Rotations rotated} content.
 */
public record ReleaseHistory(ClusterState state, Service service) {

    /** True if the revision's release was rolled back or judged bad, or has failed its requests. */
    public boolean isBad(Revision release) {
        return revisionsOf(release).stream().allMatch(Revision::getRejected) || failure(release).isPresent();
    }

    /** True if the revision's release has run for the monitor time, and is not bad. */
    boolean isGood(Revision release) {
        return revisionsOf(release).stream().anyMatch(Revision::getStable) && !isBad(release);
    }

    /** True if the revision's release is good, or has ever served requests well. */
    public boolean hasWorked(Revision release) {
        return revisionsOf(release).stream().anyMatch(Revision::getServedWell) || isGood(release);
    }

    /**
     * Returns the record of a failure of the revision's release. Empty if the content was at fault: the release has
     * served well with other content or with content that has been replaced since, or the content was rolled back.
     */
    public Optional<String> failure(Revision release) {
        if (revisions().allMatch(revision -> revision.getFailedRequests().isEmpty())) {
            return Optional.empty();
        }
        List<Revision> revisions = revisionsOf(release);
        Optional<String> failure = Optional.empty();
        for (Revision revision : revisions) {
            boolean failed = !revision.getFailedRequests().isEmpty();
            if (revision.getServedWell() && (!failed || !Rotations.outdated(state, revision.getTask()).isEmpty())) {
                return Optional.empty();
            }
            if (failed && revisions.stream().noneMatch(other -> wasRestoredFrom(other, revision))) {
                failure = Optional.of(revision.getFailedRequests());
            }
        }
        return failure;
    }

    private static boolean wasRestoredFrom(Revision restored, Revision left) {
        return left.getRejected() && restored.getStable() && restored.getNumber() < left.getNumber()
                && left.getNumber() <= restored.getRestoredAfter();
    }

    public List<Revision> revisionsOf(Revision release) {
        return revisions().filter(revision -> Rotations.isSameRelease(state, service, revision, release)).toList();
    }

    public boolean isCurrent(Revision revision) {
        return state.currentRevision(service)
                .filter(current -> Rotations.isSameRelease(state, service, current, revision)).isPresent();
    }

    private Stream<Revision> revisions() {
        return state.revisionsOf(service.getId()).stream();
    }
}
