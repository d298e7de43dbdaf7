package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tells a service's good releases from its bad ones, and chooses the targets of its rollbacks. A release consists of the
 * revisions that differ only in {@linkplain Rotations rotated} content.
 */
public record ReleaseHistory(ClusterState state, Service service) {

    /** Orders revisions by when they last became current. */
    private static final Comparator<Revision> BY_LAST_USE = Comparator
            .comparingLong((Revision revision) -> Math.max(revision.getNumber(), revision.getRestoredAfter()))
            .thenComparingLong(Revision::getRestoredAfter);

    /**
     * Returns the stable revision that ran last or, if there is none, the last one that all slots ran at least briefly.
     * Skips revisions that are rejected, known to fail their requests, equal to the current one or no longer runnable.
     */
    public Optional<Revision> target() {
        return target(_ -> true);
    }

    private Optional<Revision> target(Predicate<Revision> eligible) {
        // The failure of a rotation may be due to its content, so it does not count against the revision before it.
        List<Revision> candidates =
                revisions().filter(revision -> !revision.getRejected() && revision.getFailedRequests().isEmpty()
                        && eligible.test(revision) && isAlternative(revision)
                        && (failure(revision).isEmpty() || isCurrentRelease(revision))).toList();
        return candidates.stream().filter(Revision::getStable).max(BY_LAST_USE)
                .or(() -> candidates.stream().filter(Revision::hasStableAt).max(BY_LAST_USE));
    }

    /** Returns a revision of the last good release other than the current one. */
    public Optional<Revision> lastGoodRelease() {
        return lastGoodRelease(_ -> true);
    }

    public Optional<Revision> lastGoodRelease(Predicate<Revision> eligible) {
        Predicate<Revision> other = revision -> eligible.test(revision) && !isCurrentRelease(revision);
        // A good release may have run last as a revision with newer content, which had no time to become stable.
        for (Revision used : revisions().filter(revision -> !revision.getRejected()).sorted(BY_LAST_USE.reversed())
                .toList()) {
            Optional<Revision> good = target(revision -> revision.getStable()
                    && Rotations.isSameRelease(state, service, revision, used) && other.test(revision));
            if (good.isPresent()) {
                return good;
            }
        }
        return target(other);
    }

    /** Returns a revision of the last good release that is older than a revision. It may be current again. */
    public Optional<Revision> lastGoodBefore(Revision later) {
        return revisions().filter(
                revision -> revision.getNumber() < later.getNumber() && revision.getStable() && !revision.getRejected()
                        && !isBad(revision) && Rollback.isRunnable(state, revision))
                .max(BY_LAST_USE);
    }

    /**
     * Returns a revision of the last other release that served requests well, if possible without failing since. That is
     * safer than the last good release, which may not have had a single request, and is only the fallback.
     */
    public Optional<Revision> provenTarget() {
        return revisions()
                .filter(revision -> revision.getServedWell() && isAlternative(revision) && !isCurrentRelease(revision))
                .max(Comparator.comparing((Revision revision) -> failure(revision).isEmpty())
                        .thenComparing(BY_LAST_USE))
                .or(() -> lastGoodRelease(revision -> !revision.hasFailing()));
    }

    /**
     * Returns the target of an automatic rollback or an abort: the earlier content if the update changed nothing else,
     * and otherwise the last good release with the rotated content. That may be a new revision, which the state lacks.
     */
    public Optional<Revision> automaticTarget() {
        return beforeContentUpdate().or(() -> lastGoodRelease().map(this::withRotatedContent));
    }

    /** Returns the last revision that all slots ran, if the current one differs from it only in rotated content. */
    private Optional<Revision> beforeContentUpdate() {
        return revisions()
                .filter(revision -> revision.getNumber() != service.getRevision() && !revision.getRejected()
                        && revision.hasStableAt())
                .max(BY_LAST_USE).filter(revision -> isAlternative(revision) && isCurrentRelease(revision));
    }

    /** Returns a revision of the same release with the rotated content; the state may lack it. */
    public Revision withRotatedContent(Revision target) {
        return withTask(state, target, Rotations.keep(state, service, target.getTask()));
    }

    /** True if an exact rollback to the revision would change the release, and also undo a rotation. */
    public boolean restoresOldContent(Revision target) {
        return !isCurrentRelease(target) && !Rotations.keep(state, service, target.getTask()).equals(target.getTask());
    }

    /**
     * Returns a revision like the given one, but with other versions of its secrets and configs. That is a retained one
     * if possible, and otherwise a new one, which the state lacks.
     */
    public static Revision withTask(ClusterState state, Revision base, TaskSpec task) {
        if (task.equals(base.getTask())) {
            return base;
        }
        Collection<Revision> revisions = state.revisionsOf(base.getServiceId());
        Revision created = base.toBuilder().setTask(task)
                .setNumber(1 + revisions.stream().mapToLong(Revision::getNumber).max().orElseThrow())
                .setTagMoved(CurrentSpec.hasTagMoved(revisions, task, base.getImageDigest()))
                .clearReplacedFiles().addAllReplacedFiles(Rotations.replacedFiles(base, task, true))
                .clearMeta().clearStable().clearStableAt().clearRejected().clearRestoredAfter().clearFailing()
                .clearFailedRequests().clearServedWell().clearFailureHistory().clearBindRecord().build();
        List<Revision> equal = revisions.stream().filter(revision -> CurrentSpec.equal(revision, created)).toList();
        // Returning to a rejected revision under a new number does not redeem it.
        String failure = equal.stream().max(BY_LAST_USE).map(Revision::getFailedRequests).orElse("");
        return equal.stream().filter(revision -> !revision.getRejected()).max(BY_LAST_USE)
                .orElse(created.toBuilder().setFailedRequests(failure).build());
    }

    /** Returns the target of a manual rollback that names no revision. */
    public Optional<Revision> manualTarget() {
        return undoTarget().or(this::target);
    }

    /**
     * Returns the revision that the service's last change left, if that was a manual rollback which another one undoes,
     * as in Docker. This is the only rejected revision that a rollback reaches without its number.
     */
    public Optional<Revision> undoTarget() {
        boolean updatedSince = service.getPrevious().hasUpdatedClockMillis();
        return state.rollout(service.getId())
                .filter(rollout -> rollout.getUndoable() && rollout.getToRevision() == service.getRevision()
                        && !updatedSince)
                .flatMap(rollout -> state.revision(service.getId(), rollout.getFromRevision()))
                .filter(this::isAlternative);
    }

    private boolean isAlternative(Revision revision) {
        return state.currentRevision(service).filter(current -> CurrentSpec.equal(current, revision)).isEmpty()
                && Rollback.isRunnable(state, revision);
    }

    /** True if the revision's release was rolled back or judged bad, or has failed its requests. */
    public boolean isBad(Revision release) {
        return revisionsOf(release).stream().allMatch(Revision::getRejected) || failure(release).isPresent();
    }

    /** True if the revision's release has served requests well, or is stable and has not failed them. */
    public boolean hasWorked(Revision release) {
        List<Revision> revisions = revisionsOf(release);
        return revisions.stream().anyMatch(Revision::getServedWell)
                || (revisions.stream().anyMatch(Revision::getStable) && !isBad(release));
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

    private boolean isCurrentRelease(Revision revision) {
        return state.currentRevision(service)
                .filter(current -> Rotations.isSameRelease(state, service, current, revision)).isPresent();
    }

    private Stream<Revision> revisions() {
        return state.revisionsOf(service.getId()).stream();
    }
}
