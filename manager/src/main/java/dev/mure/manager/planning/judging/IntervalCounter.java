package dev.mure.manager.planning.judging;

import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.RevisionRequests;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;

/** Turns the nodes' totals for some services into the requests between two queries. Not thread-safe. */
final class IntervalCounter {

    /** The requests to the new revision and to all others during one interval. */
    record Interval(RequestCounts ofNew, RequestCounts ofOld) {}

    private final List<String> serviceIds;
    private final LongPredicate isNew;
    /** The services' counters in the previous responses, by node id. */
    private Map<String, List<RevisionRequests>> previous = Map.of();

    IntervalCounter(String serviceId, long newRevision) {
        this.serviceIds = List.of(serviceId);
        this.isNew = revision -> revision == newRevision;
    }

    /** Counts all requests to the services as the new revision's. */
    IntervalCounter(List<String> serviceIds) {
        this.serviceIds = serviceIds;
        this.isNew = _ -> true;
    }

    /**
     * Returns the requests since the previous call; empty if no node responded both times. Other nodes are left out,
     * because their requests may be from any time.
     */
    Optional<Interval> next(Map<String, RequestsCounted> responses) {
        Map<String, List<RevisionRequests>> current = new HashMap<>();
        responses.forEach((nodeId, response) -> current.put(nodeId,
                response.getRevisionsList().stream().filter(counts -> serviceIds.contains(counts.getServiceId()))
                        .toList()));
        RequestCounts ofNew = RequestCounts.getDefaultInstance();
        RequestCounts ofOld = RequestCounts.getDefaultInstance();
        boolean measured = false;
        for (Map.Entry<String, List<RevisionRequests>> node : current.entrySet()) {
            List<RevisionRequests> before = previous.get(node.getKey());
            if (before == null) {
                continue;
            }
            measured = true;
            for (RevisionRequests counter : node.getValue()) {
                if (isNew.test(counter.getRevision())) {
                    ofNew = RequestArithmetic.sum(ofNew, increase(before, counter));
                } else {
                    ofOld = RequestArithmetic.sum(ofOld, increase(before, counter));
                }
            }
        }
        previous = current;
        return measured ? Optional.of(new Interval(ofNew, ofOld)) : Optional.empty();
    }

    /** Returns the requests that were waiting for a response at the last call of {@link #next}. */
    Tally pending() {
        Tally pending = Tally.ZERO;
        for (List<RevisionRequests> counters : previous.values()) {
            for (RevisionRequests counter : counters) {
                long ofNew = isNew.test(counter.getRevision()) ? counter.getPending() : 0;
                pending = pending.plus(new Tally(ofNew, counter.getPending()));
            }
        }
        return pending;
    }

    /** A counter that the node did not have before has started at 0 during the interval. */
    private static RequestCounts increase(List<RevisionRequests> before, RevisionRequests counter) {
        return before.stream()
                .filter(earlier -> earlier.getServiceId().equals(counter.getServiceId())
                        && earlier.getRevision() == counter.getRevision()
                        && earlier.getCounterId() == counter.getCounterId())
                .findFirst()
                .map(earlier -> RequestArithmetic.increase(earlier.getJudged(), counter.getJudged()))
                .orElse(counter.getJudged());
    }
}
