package dev.mure.manager.planning.judging;

import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.RevisionRequests;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.TrafficWatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Feeds the nodes' request counts into the {@linkplain TrafficWatches traffic watches}. A watch's progress is in the
 * state, so a new leader loses only one interval. Not thread-safe.
 */
final class BaselineJudge {

    /** The last sample of an update is taken this long before its completion, so that errors can still delay that. */
    private static final long FINAL_SAMPLE_LEAD_MILLIS = 600;
    private static final long SHORT_INTERVAL_MILLIS = 1_000;

    private Map<RolloutKey, IntervalCounter> counters = Map.of();
    private long sampledMillis;

    /** Returns the rollouts whose watches need samples. */
    static List<Rollout> watchedRollouts(ClusterState state) {
        List<Rollout> watched = new ArrayList<>();
        for (Service service : state.services()) {
            state.rollout(service.getId()).filter(rollout -> isWatched(service, rollout)).ifPresent(watched::add);
        }
        return watched;
    }

    /** The baseline is needed even if a user has paused the update at once. */
    private static boolean isWatched(Service service, Rollout rollout) {
        return TrafficWatches.isOpen(service, rollout) && (RolloutStates.isMonitored(rollout)
                || TrafficWatches.continuesAfterCompletion(rollout) || !rollout.getWatch().getHasBaseline());
    }

    /** True if a watched rollout needs a sample now. */
    boolean isDue(ClusterState state, long nowMillis) {
        for (Rollout rollout : watchedRollouts(state)) {
            if (!counters.containsKey(RolloutKey.of(rollout)) || nowMillis >= nextSampleMillis(state, rollout)) {
                return true;
            }
        }
        return false;
    }

    private long nextSampleMillis(ClusterState state, Rollout rollout) {
        long regular = sampledMillis + BaselineRule.INTERVAL_MILLIS;
        if (!RolloutStates.isInProgress(rollout)) {
            return regular;
        }
        long finalSample = rollout.getWatchUntilClockMillis() - FINAL_SAMPLE_LEAD_MILLIS;
        long next = sampledMillis < finalSample ? Math.min(regular, finalSample) : regular;
        // Neither a request that was merely in flight, nor the restart of another service, may cost a whole interval.
        return rollout.getWatch().getUnanswered() || isDisturbed(state, rollout)
                ? Math.min(next, sampledMillis + SHORT_INTERVAL_MILLIS)
                : next;
    }

    /**
     * Takes a sample for each watched rollout.
     *
     * @param responses the counts of their services, by the id of each node that responded
     */
    List<Ruling> observe(ClusterState state, Map<String, RequestsCounted> responses, long nowMillis) {
        Map<RolloutKey, IntervalCounter> continued = new HashMap<>();
        List<Ruling> rulings = new ArrayList<>();
        for (Rollout rollout : watchedRollouts(state)) {
            RolloutKey key = RolloutKey.of(rollout);
            IntervalCounter counter = counters.containsKey(key)
                    ? counters.get(key)
                    : new IntervalCounter(rollout.getServiceId(), rollout.getToRevision());
            continued.put(key, counter);
            Optional<IntervalCounter.Interval> interval = counter.next(responses);
            rulings.add(new Sample(key, baseline(rollout, responses),
                    isDisturbed(state, rollout) ? Optional.empty() : interval,
                    counter.pending().ofNew(), nowMillis));
        }
        counters = continued;
        sampledMillis = nowMillis;
        return rulings;
    }

    /** A service may fail while one that it uses is restarted. */
    private boolean isDisturbed(ClusterState state, Rollout rollout) {
        Service service = state.service(rollout.getServiceId()).orElseThrow();
        return Deployments.restartsAnotherService(state, service, sampledMillis);
    }

    /** Returns the old revision's recent counts; empty if the watch has them already, or no node responded. */
    private static Optional<RequestCounts> baseline(Rollout rollout, Map<String, RequestsCounted> responses) {
        if (rollout.getWatch().getHasBaseline() || responses.isEmpty()) {
            return Optional.empty();
        }
        RequestCounts lastTenMinutes = RequestCounts.getDefaultInstance();
        RequestCounts lastMinute = RequestCounts.getDefaultInstance();
        for (RequestsCounted response : responses.values()) {
            for (RevisionRequests counts : response.getRevisionsList()) {
                if (counts.getServiceId().equals(rollout.getServiceId())
                        && counts.getRevision() == rollout.getFromRevision()) {
                    lastTenMinutes = RequestArithmetic.sum(lastTenMinutes,
                            counts.hasLastTenMinutes() ? counts.getLastTenMinutes() : counts.getTotal());
                    lastMinute = RequestArithmetic.sum(lastMinute, counts.getLastMinute());
                }
            }
        }
        return Optional.of(BaselineRule.baseline(lastTenMinutes, lastMinute));
    }

    /**
     * The counts to add to a rollout's watch.
     *
     * @param waiting the number of requests that are waiting for a response of the new revision
     */
    private record Sample(RolloutKey key, Optional<RequestCounts> baseline, Optional<IntervalCounter.Interval> interval,
            long waiting, long nowMillis) implements Ruling {
        @Override
        public List<Mutation> mutations(ClusterState pending) {
            Optional<Service> service = pending.service(key.serviceId());
            Optional<Rollout> current = pending.rollout(key.serviceId());
            if (service.isEmpty() || current.isEmpty() || !isWatched(service.get(), current.get())
                    || !RolloutKey.of(current.get()).equals(key)) {
                return List.of();
            }
            TrafficWatch watch = current.get().getWatch();
            if (baseline.isPresent() && !watch.getHasBaseline()) {
                watch = watch.toBuilder().setHasBaseline(true).setOldRequests(baseline.get().getRequests())
                        .setOldErrors(baseline.get().getErrors()).build();
            }
            if (interval.isPresent()) {
                watch = BaselineRule.withOutage(watch, interval.get());
            }
            // A share stage has the better evidence.
            if (interval.isPresent() && Verdicts.currentStage(current.get()) == 0) {
                watch = BaselineRule.after(watch, interval.get(), waiting, nowMillis);
            }
            Rollout judged = TrafficWatches.judged(current.get(), watch, nowMillis);
            return judged.equals(current.get())
                    ? List.of()
                    : List.of(Mutation.newBuilder().setPutRollout(judged).build());
        }
    }
}
