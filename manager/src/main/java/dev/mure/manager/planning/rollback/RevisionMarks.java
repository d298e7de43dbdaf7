package dev.mure.manager.planning.rollback;

import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Records in a service's revisions which of them are rejected, and which one a rollback restored. The results are
 * the revisions that change.
 *
 * <p>A rejection applies to all revisions with an equal spec and image, because a user who repeats an update has
 * several revisions of one release.
 */
public final class RevisionMarks {

    private RevisionMarks() {}

    /**
     * Returns the marks that follow from a rollout: a rollback rejects the revision that it leaves and restores its
     * target, and a verdict against an update rejects the update's revision.
     */
    public static List<Revision> impliedBy(ClusterState state, Service service, Rollout rollout) {
        Optional<Revision> target = state.revision(service.getId(), rollout.getToRevision());
        if (target.isEmpty()) {
            return List.of();
        }
        if (!RolloutStates.isRollback(rollout)) {
            return Verdicts.isFailing(rollout.getVerdict()) ? setRejected(state, target.get(), true) : List.of();
        }
        if (service.getRevision() != rollout.getToRevision() && !RolloutStates.isPartialRollback(rollout, service)) {
            // An update has superseded the rollback, and may deploy the rejected release again.
            return List.of();
        }
        List<Long> rejected = rolledBack(state, rollout.getFromRevision(), target.get());
        long newest = state.revisionsOf(service.getId()).stream().mapToLong(Revision::getNumber).max().orElse(0);
        List<Revision> changed = new ArrayList<>();
        for (Revision revision : state.revisionsOf(service.getId())) {
            Revision.Builder marked =
                    revision.toBuilder().setRejected(revision.getRejected() || rejected.contains(revision.getNumber()));
            if (revision.getNumber() == rollout.getToRevision()) {
                marked.clearRejected().setRestoredAfter(newest);
            } else if (revision.getRestoredAfter() == newest) {
                marked.setRestoredAfter(newest - 1); // Orders two rollbacks without an update between them.
            }
            if (!marked.build().equals(revision)) {
                changed.add(marked.build());
            }
        }
        return List.copyOf(changed);
    }

    /**
     * Returns the numbers to reject: the revision that a service has left, but none equal to the target. If the target
     * is another release, that includes the revisions from before and after {@linkplain Rotations rotations}.
     */
    private static List<Long> rolledBack(ClusterState state, long from, Revision target) {
        Optional<Revision> left = state.revision(target.getServiceId(), from);
        if (left.isEmpty()) {
            return List.of();
        }
        Service service = state.service(target.getServiceId()).orElseThrow();
        boolean leavesRelease = !Rotations.isSameRelease(state, service, left.get(), target);
        List<Long> numbers = new ArrayList<>();
        for (Revision revision : state.revisionsOf(service.getId())) {
            if (!revision.getRejected() && !CurrentSpec.equal(revision, target)
                    && (CurrentSpec.equal(revision, left.get())
                            || (leavesRelease && Rotations.isSameRelease(state, service, revision, left.get())
                                    && !Rotations.isSameRelease(state, service, revision, target)))) {
                numbers.add(revision.getNumber());
            }
        }
        return List.copyOf(numbers);
    }

    /** Sets or clears the mark of a revision and of those that are equal to it. */
    public static List<Revision> setRejected(ClusterState state, Revision release, boolean rejected) {
        return state.revisionsOf(release.getServiceId()).stream()
                .filter(revision -> revision.getRejected() != rejected && CurrentSpec.equal(revision, release))
                .map(revision -> revision.toBuilder().setRejected(rejected).build())
                .toList();
    }

    public static List<Mutation> toMutations(List<Revision> revisions) {
        return revisions.stream().map(revision -> Mutation.newBuilder().setPutRevision(revision).build()).toList();
    }
}
