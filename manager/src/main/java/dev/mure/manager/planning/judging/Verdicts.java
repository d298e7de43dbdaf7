package dev.mure.manager.planning.judging;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutOrBuilder;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.TrafficVerdict.Outcome;
import java.util.Optional;

/** Builds and interprets the verdicts on a rollout's new revision. */
public final class Verdicts {

    private Verdicts() {}

    /** True if the verdict is against the new revision. */
    public static boolean isFailing(TrafficVerdict verdict) {
        return verdict.getOutcome() == Outcome.ERRORS || verdict.getOutcome() == Outcome.SLOW;
    }

    /** True if the rollout has a verdict on its current share stage or, without one, on its remainder. */
    public static boolean coversCurrentStage(Rollout rollout) {
        return rollout.hasVerdict() && rollout.getVerdict().getStage() == currentStage(rollout);
    }

    /** Returns the number of the current share stage, from 1; 0 if there is none. */
    static int currentStage(RolloutOrBuilder rollout) {
        return RolloutStates.remainingShares(rollout).isEmpty() ? 0 : rollout.getPassedShares() + 1;
    }

    /** Returns the failure that a failing verdict causes. It names no task. */
    public static RolloutFailure toFailure(TrafficVerdict verdict) {
        return RolloutFailure.newBuilder()
                .setError(verdict.getSummary())
                .setKind(FailureKind.FAILURE_KIND_APPLICATION)
                .build();
    }

    /** True if a verdict caused the failure, rather than a task. */
    public static boolean isVerdict(RolloutFailure failure) {
        return failure.getTaskId().isEmpty() && failure.getSlot() == 0 && !failure.getError().isEmpty();
    }

    /** Returns the verdict for an update that completes without one, and without a traffic watch. */
    static TrafficVerdict missed(Rollout rollout) {
        return verdict(rollout, Outcome.NOT_JUDGED, "not judged: revision " + rollout.getToRevision()
                + (rollout.getPolicy().getSharesCount() == 0
                        ? " served too little beside an older one; --update-shares holds an update for a verdict"
                        : " served too little beside an older one; its stages were skipped or cut short"))
                .build();
    }

    /** Returns the verdict that replaces a failing one when a user promotes the rollout. */
    public static TrafficVerdict overruled(TrafficVerdict verdict) {
        return verdict.toBuilder()
                .setOutcome(Outcome.NOT_JUDGED)
                .setSummary("not judged: promoted although " + verdict.getSummary())
                .build();
    }

    /** Returns the verdict that a dry run assumes. */
    public static TrafficVerdict assumed(Rollout rollout) {
        return verdict(rollout, Outcome.PASSED, "").build();
    }

    /** Returns the verdict against the new revision, if a score is conclusive. */
    static Optional<TrafficVerdict> failing(Rollout rollout, RevisionComparison comparison) {
        CusumScore errors = comparison.errorScore();
        CusumScore latency = comparison.latencyScore();
        if (errors.isConclusive()) {
            return Optional.of(byErrors(rollout, Outcome.ERRORS, errors.requests(), errors.bad()));
        }
        return latency.isConclusive()
                ? Optional.of(withCounts(rollout, Outcome.SLOW, latency.requests(), latency.bad(), "slow responses")
                        .setNewSlow(latency.bad().ofNew())
                        .setAllSlow(latency.bad().ofAll())
                        .build())
                : Optional.empty();
    }

    /** Returns the verdict against a new revision that the {@link MajorityRule} confirms. */
    static TrafficVerdict failedMost(Rollout rollout, RevisionComparison comparison) {
        return byErrors(rollout, Outcome.ERRORS, comparison.requests(), comparison.errors()).toBuilder()
                .setSummary(describeErrors(rollout, comparison))
                .build();
    }

    /** Returns the verdict on a new revision that the {@link MajorityRule} still only suspects at the deadline. */
    static TrafficVerdict inconclusive(Rollout rollout, RevisionComparison comparison) {
        return failedMost(rollout, comparison).toBuilder()
                .setInconclusive(true)
                .setSummary(describeErrors(rollout, comparison) + ", which was not conclusive by the progress deadline")
                .build();
    }

    /** Returns the verdict for a comparison that does not blame the new revision. Only successes let it pass. */
    static TrafficVerdict passing(Rollout rollout, RevisionComparison comparison) {
        TrafficVerdict passed = byErrors(rollout, Outcome.PASSED, comparison.requests(), comparison.errors());
        long errors = comparison.errors().ofNew();
        if (comparison.successes() >= Math.max(errors, RevisionComparison.MIN_REQUESTS)) {
            return passed.toBuilder()
                    .setSummary(passed.getSummary() + "; it failed " + describeFailed(errors, passed.getNewRequests()))
                    .build();
        }
        String summary = errors > 0
                ? "not judged: " + describeErrors(rollout, comparison)
                : "too few requests to judge: revision " + rollout.getToRevision() + " got " + passed.getNewRequests()
                        + " of the " + RevisionComparison.MIN_REQUESTS + " needed";
        return passed.toBuilder().setOutcome(Outcome.NOT_JUDGED).setSummary(summary).build();
    }

    private static String describeErrors(Rollout rollout, RevisionComparison comparison) {
        Tally errors = comparison.errors();
        long ofNew = Math.max(errors.ofNew(), comparison.requests().ofNew());
        long ofOld = Math.max(errors.ofOld(), comparison.requests().ofOld());
        return "revision " + rollout.getToRevision() + " failed " + describeFailed(errors.ofNew(), ofNew) + ", against "
                + errors.ofOld() + " of " + ofOld + " on the old tasks";
    }

    /** Returns, for example, {@code 2 of 40 requests}. */
    static String describeFailed(long errors, long requests) {
        return errors + " of " + requests + (requests == 1 ? " request" : " requests");
    }

    private static TrafficVerdict byErrors(Rollout rollout, Outcome outcome, Tally requests, Tally errors) {
        return withCounts(rollout, outcome, requests, errors, errors.ofAll() == 1 ? "error" : "errors")
                .setNewErrors(errors.ofNew())
                .setAllErrors(errors.ofAll())
                .build();
    }

    private static TrafficVerdict.Builder withCounts(Rollout rollout, Outcome outcome, Tally requests, Tally bad,
            String noun) {
        long percent = Math.round(100.0 * requests.ofNew() / Math.max(1, requests.ofAll()));
        String summary = "revision " + rollout.getToRevision() + " got " + Math.max(1, percent)
                + " % of the requests and gave " + (bad.ofAll() == 0 ? "no" : bad.ofNew() + " of " + bad.ofAll()) + " "
                + noun;
        return verdict(rollout, outcome, summary).setNewRequests(requests.ofNew()).setAllRequests(requests.ofAll());
    }

    private static TrafficVerdict.Builder verdict(Rollout rollout, Outcome outcome, String summary) {
        return TrafficVerdict.newBuilder()
                .setOutcome(outcome)
                .setSummary(summary)
                .setRevision(rollout.getToRevision())
                .setStage(currentStage(rollout));
    }
}
