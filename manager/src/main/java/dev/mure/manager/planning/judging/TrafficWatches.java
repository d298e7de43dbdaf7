package dev.mure.manager.planning.judging;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutOrBuilder;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.TrafficVerdict.Outcome;
import dev.mure.v1.TrafficWatch;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.List;
import java.util.OptionalLong;

/**
 * Defines the life of an update's traffic watch, in which the {@link BaselineRule} judges the new revision. The watch
 * begins with the update, may delay its completion, and outlasts it until there is a verdict.
 */
public final class TrafficWatches {

    private static final long MAX_HOLD_MILLIS = 60_000;
    private static final long MIN_MILLIS_AFTER_COMPLETION = 60_000;
    private static final long MAX_MILLIS_AFTER_COMPLETION = 600_000;
    /** The longest extension of a watch for the outages of dependencies. */
    private static final long MAX_EXTENSION_MILLIS = 1_800_000;
    /** A watch that is this overdue has outlasted a loss of the leader, and its counts are outdated. */
    private static final long OVERDUE_MILLIS = 60_000;

    private TrafficWatches() {}

    /** Gives an update its watch, if the service's own domains or those in front of it judge the update. */
    public static void begin(ClusterState state, Service service, Rollout.Builder rollout) {
        List<String> fronts = Fronts.select(state, service, rollout);
        if (RolloutStates.isJudged(service, rollout) || !fronts.isEmpty()) {
            rollout.setWatch(TrafficWatch.newBuilder().addAllFronts(fronts));
        }
    }

    /** Continues the open watch of a completed update in the rollout with which a node catches up. */
    public static void carryOver(Service service, Rollout completed, Rollout.Builder next) {
        if (isOpen(service, completed)) {
            next.setWatch(completed.getWatch().toBuilder().clearCompletedClockMillis());
        }
    }

    /** True if the rollout has a watch that still needs a verdict. */
    public static boolean isOpen(Service service, RolloutOrBuilder rollout) {
        return rollout.hasWatch() && rollout.getToRevision() == service.getRevision()
                && (FailingRevisions.servesRequests(service) || Fronts.judge(service, rollout))
                && !rollout.getPolicy().getNoJudge()
                && !Verdicts.isFailing(rollout.getVerdict())
                && (rollout.getVerdict().getOutcome() != Outcome.PASSED || Verdicts.currentStage(rollout) > 0);
    }

    /** Returns the time until which errors delay the completion of an update; empty if they do not. */
    public static OptionalLong holdUntilMillis(Service service, RolloutOrBuilder rollout) {
        boolean holds = isOpen(service, rollout) && rollout.getState() == RolloutState.ROLLOUT_STATE_UPDATING
                && rollout.getPolicy().getFailureAction() != FailureAction.CONTINUE
                && BaselineRule.suspects(rollout.getWatch());
        return holds ? OptionalLong.of(rollout.getWatchUntilClockMillis() + MAX_HOLD_MILLIS) : OptionalLong.empty();
    }

    /** Returns the time until which errors do not count, unless the backend's new tasks listen before. */
    public static long listenDeadlineMillis(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        return Fronts.judge(service, rollout)
                ? new BackendInterval(state, service, rollout, nowMillis).startEndMillis(service)
                : 0;
    }

    /** Lets errors delay the completion for the whole time again, because they could not count so far. */
    static Rollout withHoldRestarted(Rollout rollout, long nowMillis) {
        return isCompleted(rollout) || nowMillis <= rollout.getWatchUntilClockMillis()
                ? rollout
                : rollout.toBuilder().setWatchUntilClockMillis(nowMillis).build();
    }

    /** True if the new revision must not become stable yet, because it has failed most requests so far. */
    public static boolean withholdsStability(Service service, Rollout rollout) {
        return isOpen(service, rollout)
                && (BaselineRule.hasFailedMost(rollout.getWatch()) || rollout.getWatch().getFailsNearlyAll());
    }

    /** Gives a judged update that is completing its verdict so far, and ends the watch unless it needs one. */
    public static void onCompletion(Service service, Rollout.Builder rollout, long nowMillis) {
        if (isOpen(service, rollout)) {
            rollout.getWatchBuilder().setCompletedClockMillis(nowMillis);
            if (!rollout.hasVerdict() || hasFindings(rollout.getWatch())) {
                rollout.setVerdict(interimVerdict(rollout));
            }
            return;
        }
        rollout.clearWatch();
        if (!rollout.hasVerdict() && RolloutStates.isJudged(service, rollout)) {
            rollout.setVerdict(Verdicts.missed(rollout.build()));
        }
    }

    /** Starts the watch of a resumed update over, with the same baseline. */
    public static void restart(Rollout.Builder rollout) {
        if (rollout.hasWatch()) {
            rollout.getWatchBuilder().clearRequests().clearErrors().clearUnanswered().clearBadIntervals()
                    .clearLastBadClockMillis().clearFailsNearlyAll();
        }
    }

    /** Ends the watch of a completed update without a verdict. */
    public static Rollout.Builder end(Rollout.Builder rollout) {
        if (rollout.hasWatch() && rollout.getVerdict().getOutcome() == Outcome.NOT_JUDGED
                && rollout.getVerdict().getStage() == 0) {
            rollout.setVerdict(verdict(rollout, Outcome.NOT_JUDGED, "not judged: " + describe(rollout)));
        }
        return rollout.clearWatch();
    }

    /** True if a completed update has a verdict against it. */
    public static boolean hasLateVerdict(Service service, Rollout rollout) {
        return isCompleted(rollout) && rollout.getToRevision() == service.getRevision()
                && Verdicts.isFailing(rollout.getVerdict());
    }

    /** True if the watch has outlasted its update. */
    public static boolean continuesAfterCompletion(Rollout rollout) {
        return rollout.hasWatch() && isCompleted(rollout);
    }

    /**
     * Returns the rollout with the watch's new counts, and the verdict that they imply. A watch stays after a verdict
     * against the revision, until the failure action has been taken.
     */
    static Rollout judged(Rollout rollout, TrafficWatch watch, long nowMillis) {
        Rollout.Builder next = rollout.toBuilder().setWatch(watch);
        long overdueMillis = nowMillis - watch.getCompletedClockMillis() - MAX_MILLIS_AFTER_COMPLETION
                - Math.min(watch.getDependencyDownMillis(), MAX_EXTENSION_MILLIS);
        if (isCompleted(rollout) && overdueMillis >= OVERDUE_MILLIS) {
            return end(rollout.toBuilder()).build();
        }
        boolean expired = isCompleted(rollout) && overdueMillis >= 0;
        if (BaselineRule.confirms(watch) || (expired && BaselineRule.confirmsAtTheEnd(watch))) {
            return next.setVerdict(verdict(next, Outcome.ERRORS, describe(next))).build();
        }
        if (!isCompleted(rollout)) {
            return next.build();
        }
        if (BaselineRule.passes(watch) && nowMillis - watch.getCompletedClockMillis() >= MIN_MILLIS_AFTER_COMPLETION) {
            return next.setVerdict(verdict(next, Outcome.PASSED, describe(next))).clearWatch().build();
        }
        if (hasFindings(watch)) {
            next.setVerdict(interimVerdict(next));
        }
        return (expired ? end(next) : next).build();
    }

    private static boolean hasFindings(TrafficWatch watch) {
        return watch.getRequests() > 0 || !watch.getDownDependency().isEmpty();
    }

    /** Describes the counts of the rollout's watch. */
    public static String describe(RolloutOrBuilder rollout) {
        String dependency = rollout.getWatch().getDownDependency();
        return describeCounts(rollout)
                + (dependency.isEmpty() ? "" : ", apart from the time when " + dependency + " had no healthy task");
    }

    private static String describeCounts(RolloutOrBuilder rollout) {
        TrafficWatch watch = rollout.getWatch();
        long requests = Math.max(watch.getErrors(), watch.getRequests());
        String fronts = watch.getFrontsCount() == 0 ? "" : " through " + String.join(" and ", watch.getFrontsList());
        if (requests == 0) {
            return "revision " + rollout.getToRevision()
                    + (watch.getUnanswered() ? " has not responded to any request" : " got no requests") + fronts;
        }
        long oldRequests = Math.max(watch.getOldErrors(), watch.getOldRequests());
        String baseline =
                oldRequests == 0
                        ? ""
                        : ", against " + watch.getOldErrors() + " of " + oldRequests + " before the update";
        return "revision " + rollout.getToRevision() + " failed " + Verdicts.describeFailed(watch.getErrors(), requests)
                + fronts + baseline;
    }

    private static TrafficVerdict interimVerdict(RolloutOrBuilder rollout) {
        return verdict(rollout, Outcome.NOT_JUDGED,
                "not judged yet: " + describe(rollout) + "; watching for up to 10 minutes");
    }

    private static TrafficVerdict verdict(RolloutOrBuilder rollout, Outcome outcome, String summary) {
        TrafficWatch watch = rollout.getWatch();
        return TrafficVerdict.newBuilder()
                .setOutcome(outcome)
                .setSummary(summary)
                .setRevision(rollout.getToRevision())
                .setNewRequests(watch.getRequests())
                .setNewErrors(watch.getErrors())
                .setAllRequests(watch.getRequests() + watch.getOldRequests())
                .setAllErrors(watch.getErrors() + watch.getOldErrors())
                .build();
    }

    private static boolean isCompleted(Rollout rollout) {
        return rollout.getState() == RolloutState.ROLLOUT_STATE_COMPLETED;
    }
}
