package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that no rollback goes to a rejected revision by default, except a manual one that undoes a manual one. Derives
 * the rejections from the history, not from the marks in the state.
 */
final class RejectionInvariant {

    private record RevisionId(String serviceId, long number) {}

    private record RollbackId(String serviceId, long target, long startedMillis) {

        static RollbackId of(Rollout rollout) {
            return new RollbackId(rollout.getServiceId(), rollout.getToRevision(), rollout.getStartedClockMillis());
        }
    }

    private final Set<RollbackId> defaultRollbacks = new HashSet<>();
    private final Set<RevisionId> rejected = new HashSet<>();
    /** The revision to which a manual rollback may return although it is rejected, by service id. */
    private final Map<String, Long> undoable = new HashMap<>();

    void check(ClusterState before, ClusterState after, String serviceId, boolean byUser) {
        Optional<Rollout> written = after.rollout(serviceId);
        if (written.isEmpty()) {
            return;
        }
        Rollout rollout = written.get();
        Rollout previous = before.rollout(serviceId).orElseGet(Rollout::getDefaultInstance);
        RevisionId target = new RevisionId(serviceId, rollout.getToRevision());
        boolean sameTarget = previous.getToRevision() == rollout.getToRevision();
        if (ObservedRollouts.isRollback(rollout)) {
            if (sameTarget && ObservedRollouts.isRollback(previous)) {
                return;
            }
            boolean manualDefault = defaultRollbacks.remove(RollbackId.of(rollout))
                    && undoable.getOrDefault(serviceId, 0L) != target.number();
            if (!byUser || manualDefault || rollout.getMessage().startsWith("update aborted")) {
                if (!rejected.isEmpty()) {
                    Invariant.TARGET_NOT_BAD.check(!rejected.contains(target),
                            "a rollback returns to a rejected revision", rollout);
                }
            }
            recordRollback(before, rollout);
        } else if (ObservedRollouts.isJudgedBad(rollout)) {
            rejected.add(target);
        } else if (byUser && sameTarget && ObservedRollouts.isJudgedBad(previous)) {
            forgive(after, target);
        }
    }

    private void recordRollback(ClusterState before, Rollout rollback) {
        String serviceId = rollback.getServiceId();
        RevisionId left = new RevisionId(serviceId, rollback.getFromRevision());
        boolean worked = before.revision(serviceId, left.number()).filter(Revision::getStable).isPresent()
                && !rejected.contains(left);
        undoable.remove(serviceId);
        if (worked && rollback.getMessage().startsWith("manually requested")
                && !rollback.getMessage().endsWith("stack")) {
            undoable.put(serviceId, left.number());
        }
        rejected.add(left);
        forgive(before, new RevisionId(serviceId, rollback.getToRevision()));
    }

    /** Deploying a revision again forgives it, and those that are equal to it. */
    private void forgive(ClusterState state, RevisionId deployed) {
        state.revision(deployed.serviceId(), deployed.number())
                .ifPresent(release -> state.revisionsOf(deployed.serviceId()).stream()
                        .filter(revision -> ObservedRelease.areIdentical(revision, release))
                        .forEach(revision -> rejected
                                .remove(new RevisionId(deployed.serviceId(), revision.getNumber()))));
    }

    void onRevisionCreated(ClusterState after, Revision revision) {
        undoable.remove(revision.getServiceId());
        forgive(after, new RevisionId(revision.getServiceId(), revision.getNumber()));
    }

    /** Announces a manual rollback that names no revision, to be checked if it commits. */
    void expectDefaultTarget(Rollout rollback) {
        defaultRollbacks.add(RollbackId.of(rollback));
    }
}
