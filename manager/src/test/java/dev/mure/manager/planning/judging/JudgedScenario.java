package dev.mure.manager.planning.judging;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.node.LatencyBuckets;
import dev.mure.v1.Mutation;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.RevisionRequests;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Sends requests along the routes of a {@link Scenario}'s service, and runs the leader's judge on their counts. */
final class JudgedScenario {

    private final Scenario web;
    private final Map<Long, RequestCounts> totals = new TreeMap<>();
    private final Map<Long, Double> errorRates = new TreeMap<>();
    private final Map<Long, Long> latencyMillis = new TreeMap<>();
    private final Map<Long, Long> pending = new TreeMap<>();
    private RolloutJudge judge = new RolloutJudge();
    private int requestsPerInterval = 1_000;
    private boolean responding = true;

    JudgedScenario(Scenario web) {
        this.web = web;
    }

    JudgedScenario errorRate(long revision, double rate) {
        errorRates.put(revision, rate);
        return this;
    }

    JudgedScenario latency(long revision, long millis) {
        latencyMillis.put(revision, millis);
        return this;
    }

    /** Sets the number of requests that wait for a response of the revision. */
    JudgedScenario pending(long revision, long requests) {
        pending.put(revision, requests);
        return this;
    }

    JudgedScenario requestsPerInterval(int requests) {
        requestsPerInterval = requests;
        return this;
    }

    /** Sets whether the node that gets the requests responds to the leader's queries. */
    JudgedScenario responding(boolean responds) {
        responding = responds;
        return this;
    }

    JudgedScenario leaderChange() {
        judge = new RolloutJudge();
        web.leaderChange();
        return this;
    }

    /** Runs whole intervals of five seconds. */
    Scenario run(int seconds) {
        for (int elapsed = 0; elapsed < seconds; elapsed += 5) {
            shares().forEach(this::sendRequests);
            web.settle().advance(5_000).settle();
            RequestsCounted.Builder response = RequestsCounted.newBuilder();
            totals.forEach((revision, counts) -> response.addRevisions(
                    RevisionRequests.newBuilder().setServiceId("web").setRevision(revision).setJudged(counts)
                            .setPending(pending.getOrDefault(revision, 0L))));
            for (Ruling ruling : judge.observe(web.state(),
                    responding ? Map.of("n1", response.build()) : Map.of(), web.now())) {
                ruling.mutations(web.state()).stream().map(Mutation::toBuilder).forEach(web::commit);
            }
            web.settle();
        }
        return web;
    }

    /** Returns the fraction of the requests that each of at most two revisions gets. */
    Map<Long, Double> shares() {
        Route route = ServiceRoutes.of(web.state(), "web").orElseThrow();
        Map<Long, Double> shares = route.getTargetsList().stream().collect(Collectors
                .groupingBy(RouteTarget::getRevision, Collectors.summingDouble(_ -> 1.0 / route.getTargetsCount())));
        if (route.hasShare()) {
            double fraction = route.getShare().getFraction();
            shares.replaceAll((revision, _) -> revision == route.getShare().getRevision() ? fraction : 1 - fraction);
        }
        return shares;
    }

    private void sendRequests(long revision, double share) {
        long requests = Math.round(share * requestsPerInterval);
        int bucket = LatencyBuckets.indexOf(latencyMillis.getOrDefault(revision, 1L) * 1_000_000);
        totals.merge(revision, RequestCounts.newBuilder()
                .setRequests(requests)
                .setErrors(Math.round(requests * errorRates.getOrDefault(revision, 0.0)))
                .addAllLatencies(Collections.nCopies(bucket, 0L))
                .addLatencies(requests)
                .build(), RequestArithmetic::sum);
    }
}
