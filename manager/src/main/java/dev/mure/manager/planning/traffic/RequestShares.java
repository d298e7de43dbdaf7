package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.RolloutStates;
import dev.mure.v1.RequestShare;
import dev.mure.v1.Rollout;
import dev.mure.v1.RouteTarget;
import java.util.List;
import java.util.Optional;

/** Derives from a rollout how the requests to a service's domains are divided between its revisions. */
final class RequestShares {

    private RequestShares() {}

    /** Returns the share of one revision; empty if all targets get the same share. */
    static Optional<RequestShare> of(Rollout rollout, List<RouteTarget> targets) {
        if (rollout.getWithdrawsTraffic()) {
            return share(rollout.getFromRevision(), 0)
                    .filter(_ -> isProperFraction(fractionOfTargets(rollout.getFromRevision(), targets)));
        }
        double ofTargets = fractionOfTargets(rollout.getToRevision(), targets);
        List<Integer> stages = RolloutStates.remainingShares(rollout);
        if (stages.isEmpty() || !isProperFraction(ofTargets)) {
            return Optional.empty();
        }
        double ofStage = stages.getFirst() / 100.0;
        // Until the stage's slots are updated, its share could overload the first new tasks.
        return share(rollout.getToRevision(),
                rollout.getShareSinceClockMillis() > 0 ? ofStage : Math.min(ofStage, ofTargets));
    }

    private static double fractionOfTargets(long revision, List<RouteTarget> targets) {
        return (double) targets.stream().filter(target -> target.getRevision() == revision).count()
                / Math.max(1, targets.size());
    }

    private static boolean isProperFraction(double fraction) {
        return fraction > 0 && fraction < 1;
    }

    private static Optional<RequestShare> share(long revision, double fraction) {
        return Optional.of(RequestShare.newBuilder().setRevision(revision).setFraction(fraction).build());
    }
}
