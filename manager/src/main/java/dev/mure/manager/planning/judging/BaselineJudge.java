package dev.mure.manager.planning.judging;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stack.Deployments;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.TrafficWatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Feeds the nodes' request counts into the {@linkplain TrafficWatches traffic watches}. A watch's progress is in the
 * state, so a new leader loses only one interval. Not thread-safe.
 */
final class BaselineJudge {

    /** The last sample of an update is taken this long before its completion, so that errors can still delay that. */
    private static final long FINAL_SAMPLE_LEAD_MILLIS = 600;
    private static final long SHORT_INTERVAL_MILLIS = 1_000;
    private static final long BASELINE_MILLIS = 600_000;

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
                || backend(state, rollout, sampledMillis).filter(BackendInterval::isAmbiguous).isPresent()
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
        Map<RecentRequests.Key, RecentRequests> recent = RecentRequests.of(responses.values());
        List<Ruling> rulings = new ArrayList<>();
        for (Rollout rollout : watchedRollouts(state)) {
            RolloutKey key = RolloutKey.of(rollout);
            List<String> fronts = Fronts.ids(state, rollout);
            IntervalCounter counter = counters.getOrDefault(key, fronts.isEmpty()
                    ? new IntervalCounter(rollout.getServiceId(), rollout.getToRevision())
                    : new IntervalCounter(fronts));
            continued.put(key, counter);
            Optional<IntervalCounter.Interval> interval = counter.next(responses);
            Service service = state.service(rollout.getServiceId()).orElseThrow();
            Optional<String> down = backend(state, rollout, sampledMillis).map(BackendInterval::outage)
                    .orElseGet(() -> Dependencies.downSince(state, service, sampledMillis));
            Optional<Outage> outage = interval.flatMap(_ -> down)
                    .map(dependency -> new Outage(dependency, nowMillis - sampledMillis));
            LongFunction<RecentRequests> ofRevision = revision -> recent
                    .getOrDefault(new RecentRequests.Key(service.getId(), revision), RecentRequests.NONE);
            long old = rollout.getFromRevision();
            RecentRequests before = fronts.isEmpty() ? ofRevision.apply(old) : RecentRequests.sum(recent, fronts);
            Optional<RequestCounts> baseline = rollout.getWatch().getHasBaseline() || responses.isEmpty()
                    ? Optional.empty()
                    : Optional.of(baseline(state, service, old, before, nowMillis));
            rulings.add(new Sample(key, baseline,
                    outage.isPresent() || isDisturbed(state, rollout) ? Optional.empty() : interval, outage,
                    ofRevision.apply(rollout.getToRevision()), counter.pending().ofNew(), sampledMillis, nowMillis));
        }
        counters = continued;
        sampledMillis = nowMillis;
        return rulings;
    }

    private static Optional<BackendInterval> backend(ClusterState state, Rollout rollout, long sinceMillis) {
        return state.service(rollout.getServiceId()).filter(_ -> rollout.getWatch().getFrontsCount() > 0)
                .map(service -> new BackendInterval(state, service, rollout, sinceMillis));
    }

    /** A service may fail while one that it uses is restarted, or is on trial itself. */
    private boolean isDisturbed(ClusterState state, Rollout rollout) {
        Service service = state.service(rollout.getServiceId()).orElseThrow();
        return Deployments.restartsAnotherService(state, service, sampledMillis)
                || Fronts.hasJudgedSince(state, service, sampledMillis);
    }

    /** A baseline that a dependency's outage has filled with errors would let any release pass. */
    private static RequestCounts baseline(ClusterState state, Service service, long revision, RecentRequests old,
            long nowMillis) {
        RequestCounts baseline = BaselineRule.baseline(old.lastTenMinutes(), old.lastMinute());
        boolean dueToOutage = ServingRecords.failedNearlyAll(baseline) && state.revision(service.getId(), revision)
                .filter(found -> found.getFailedRequests().isEmpty()
                        && ServingRecords.hadOutage(state, service, found, nowMillis - BASELINE_MILLIS))
                .isPresent();
        return dueToOutage ? RequestCounts.getDefaultInstance() : baseline;
    }

    /** An interval in which a dependency had no healthy task. */
    private record Outage(String dependency, long millis) {}

    /**
     * The counts to add to a rollout's watch.
     *
     * @param recent the new revision's requests
     * @param waiting the number of requests that are waiting for a response of the new revision
     */
    private record Sample(RolloutKey key, Optional<RequestCounts> baseline, Optional<IntervalCounter.Interval> interval,
            Optional<Outage> outage, RecentRequests recent, long waiting, long sinceMillis,
            long nowMillis) implements Ruling {
        @Override
        public List<Mutation> mutations(ClusterState pending) {
            Optional<Service> service = pending.service(key.serviceId());
            Optional<Rollout> current = pending.rollout(key.serviceId());
            if (service.isEmpty() || current.isEmpty() || !isWatched(service.get(), current.get())
                    || !RolloutKey.of(current.get()).equals(key)) {
                return List.of();
            }
            Optional<BackendInterval> backend = backend(pending, current.get(), sinceMillis);
            if (backend.isPresent() && !Fronts.canStillJudge(pending, service.get(), current.get())) {
                return List
                        .of(Mutation.newBuilder().setPutRollout(TrafficWatches.end(current.get().toBuilder())).build());
            }
            // Only this state is newer than the counts, and so knows every task that has contributed to them.
            Optional<IntervalCounter.Interval> counted =
                    backend.isPresent() ? interval.flatMap(backend.get()::attribute) : interval;
            TrafficWatch watch = current.get().getWatch();
            if (baseline.isPresent() && !watch.getHasBaseline()) {
                watch = watch.toBuilder().setHasBaseline(true).setOldRequests(baseline.get().getRequests())
                        .setOldErrors(baseline.get().getErrors()).build();
            }
            if (counted.isPresent()) {
                watch = BaselineRule.withOutage(watch, counted.get());
            }
            // A share stage has the better evidence.
            if (counted.isPresent() && Verdicts.currentStage(current.get()) == 0) {
                watch = BaselineRule.after(watch, counted.get(),
                        backend.filter(BackendInterval::precedesNewTasks).isPresent() ? 0 : waiting, nowMillis);
            }
            Rollout rollout = current.get();
            if (interval.isPresent() && backend.filter(BackendInterval::wasStarting).isPresent()) {
                watch = BaselineRule.whileStarting(watch, interval.get().ofNew());
                rollout = TrafficWatches.withHoldRestarted(rollout, nowMillis);
            }
            if (outage.isPresent()) {
                watch = watch.toBuilder().setDownDependency(outage.get().dependency())
                        .setDependencyDownMillis(watch.getDependencyDownMillis() + outage.get().millis()).build();
            }
            Revision revision = pending.currentRevision(service.get()).orElseThrow();
            Revision recorded = ServingRecords.updated(pending, service.get(), revision, recent, nowMillis);
            watch = watch.toBuilder().setFailsNearlyAll(failsNearlyAll(pending, service.get(), recorded)).build();
            Rollout judged = TrafficWatches.judged(rollout, watch, nowMillis);
            if (backend.isPresent() && Verdicts.isFailing(judged.getVerdict())) {
                judged = Fronts.withOtherSuspects(pending, service.get(), judged);
            }
            List<Mutation> mutations = new ArrayList<>();
            if (!judged.equals(current.get())) {
                mutations.add(Mutation.newBuilder().setPutRollout(judged).build());
            }
            if (!recorded.equals(revision)) {
                mutations.add(Mutation.newBuilder().setPutRevision(recorded).build());
            }
            return List.copyOf(mutations);
        }

        /** A revision with a failure on record gets the time to redeem it, if requests come. */
        private boolean failsNearlyAll(ClusterState pending, Service service, Revision revision) {
            return revision.getFailedRequests().isEmpty()
                    ? ServingRecords.failedRequests(pending, service, revision, recent, nowMillis).isPresent()
                    : recent.lastMinute().getRequests() > 0;
        }
    }
}
