package dev.mure.manager.planning.judging;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.Optional;

/**
 * Records in revisions how they were seen to serve requests, whatever their predecessors did. A revision that has
 * failed nearly all requests is not stable, no default target of a rollback, and not reported as a success. Advice
 * leads back to one that has served well.
 */
public final class ServingRecords {

    private static final int MIN_REQUESTS = 5;
    private static final double NEARLY_ALL = 0.9;
    private static final double WELL = 0.1;
    /** The nodes' windows, with a margin for the granularity of their counters. */
    private static final long MINUTE_MILLIS = 75_000;
    private static final long TEN_MINUTES_MILLIS = 675_000;

    private ServingRecords() {}

    /** Returns the record of a failure of the current revision, unless it is overruled or the service has no task. */
    public static Optional<String> currentFailure(ClusterState state, Service service) {
        return state.currentRevision(service).filter(revision -> isFailing(state, service, revision))
                .map(Revision::getFailedRequests);
    }

    /** True if the revision is in use, and has a record of a failure that is not overruled. */
    public static boolean isFailing(ClusterState state, Service service, Revision revision) {
        return !revision.getFailedRequests().isEmpty() && isJudged(state, service, revision)
                && FailingRevisions.isInUse(state, service, revision);
    }

    /** Returns the record for a new revision: deploying a failing release again does not redeem it. */
    public static String inheritedFailure(ClusterState state, Service service, TaskSpec task, String digest) {
        String failure = "";
        for (Revision revision : state.revisionsOf(service.getId())) {
            // Without a digest, the tag may mean a fixed image by now.
            boolean sameImage = !task.getContainer().getPushedImage().isEmpty()
                    || (!digest.isEmpty() && digest.equals(revision.getImageDigest()));
            if (sameImage && revision.getTask().equals(task)) {
                failure = revision.getFailedRequests();
            }
        }
        return failure;
    }

    /** Returns the revision with the record that its recent requests imply. */
    static Revision updated(ClusterState state, Service service, Revision revision, RecentRequests recent,
            long nowMillis) {
        Revision.Builder next = revision.toBuilder();
        RequestCounts lastMinute = recent.lastMinute();
        if (servesWell(lastMinute) || servesWell(recent.lastTenMinutes())) {
            next.setServedWell(true);
        }
        if (!next.getServedWell() && state.currentRevision(service)
                .filter(current -> !current.getFailedRequests().isEmpty() && CurrentSpec.equal(current, revision))
                .isPresent()) {
            next.clearStable(); // An equal revision that got no requests is no better.
        }
        if (2 * lastMinute.getErrors() < lastMinute.getRequests() || !isJudged(state, service, revision)) {
            return next.clearFailedRequests().build();
        }
        if (revision.getFailedRequests().isEmpty()) {
            failedRequests(state, service, next.build(), recent, nowMillis)
                    .filter(counts -> counts.getErrors() >= MIN_REQUESTS)
                    .ifPresent(counts -> next.clearStable().setFailedRequests(describe(revision, counts)));
        }
        return next.build();
    }

    /**
     * Returns the counts of a period in which the revision has failed nearly all requests, however few, while its
     * dependencies were up. A revision that has served well gets ten minutes, because the cause is likely elsewhere.
     */
    static Optional<RequestCounts> failedRequests(ClusterState state, Service service, Revision revision,
            RecentRequests recent, long nowMillis) {
        if (revision.getServedWell() && revision.getNumber() != service.getRevision()) {
            return Optional.empty(); // Its last errors are all that remains in the window.
        }
        if (failedNearlyAll(recent.lastTenMinutes())
                && !Fronts.hasJudgedSince(state, service, nowMillis - TEN_MINUTES_MILLIS)
                && !hadOutage(state, service, revision, nowMillis - TEN_MINUTES_MILLIS)) {
            return Optional.of(recent.lastTenMinutes());
        }
        return Optional.of(recent.lastMinute()).filter(counts -> !revision.getServedWell() && failedNearlyAll(counts)
                && !Fronts.hasJudgedSince(state, service, nowMillis - MINUTE_MILLIS)
                && !hadOutage(state, service, revision, nowMillis - MINUTE_MILLIS));
    }

    static boolean failedNearlyAll(RequestCounts counts) {
        return counts.getErrors() > 0 && counts.getErrors() >= NEARLY_ALL * counts.getRequests();
    }

    private static boolean servesWell(RequestCounts counts) {
        return counts.getRequests() >= MIN_REQUESTS && counts.getErrors() < WELL * counts.getRequests();
    }

    /** An outage that ended before the revision's first task started has caused none of its errors. */
    static boolean hadOutage(ClusterState state, Service service, Revision revision, long windowStartMillis) {
        if (revision.getServedWell() && revision.getRestoredAfter() > 0) {
            // It has run before, and those tasks may have been pruned.
            return Dependencies.downSince(state, service, windowStartMillis).isPresent();
        }
        long firstStart = state.tasksOfService(service.getId()).stream()
                .filter(task -> task.getRevision() == revision.getNumber())
                .mapToLong(task -> task.getStatus().getRunningClockMillis()).filter(millis -> millis > 0).min()
                .orElse(0);
        return Dependencies.downSince(state, service, Math.max(windowStartMillis, firstStart)).isPresent();
    }

    /** False if judging is off or was overruled, or if failures are to have no consequences. */
    private static boolean isJudged(ClusterState state, Service service, Revision revision) {
        return FailingRevisions.servesRequests(service) && acts(service.getUpdate()) && state.rollout(service.getId())
                .filter(rollout -> rollout.getToRevision() == revision.getNumber() && rollout.getPolicy().getNoJudge())
                .isEmpty();
    }

    private static boolean acts(UpdateConfig policy) {
        return !policy.getNoJudge() && policy.getFailureAction() != FailureAction.CONTINUE;
    }

    /** A response that is truncated late is an error in another minute than its request. */
    static String describe(Revision revision, RequestCounts counts) {
        return "revision " + revision.getNumber() + " failed " + counts.getErrors() + " of "
                + Math.max(counts.getErrors(), counts.getRequests()) + " requests";
    }
}
