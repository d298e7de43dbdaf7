package dev.mure.manager.planning.judging;

import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.RevisionRequests;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The recent requests to one revision, summed over the nodes. */
record RecentRequests(RequestCounts lastMinute, RequestCounts lastTenMinutes) {

    static final RecentRequests NONE =
            new RecentRequests(RequestCounts.getDefaultInstance(), RequestCounts.getDefaultInstance());

    /** Identifies a revision. */
    record Key(String serviceId, long revision) {}

    /** Returns the counts of each revision that a node has reported. */
    static Map<Key, RecentRequests> of(Collection<RequestsCounted> responses) {
        Map<Key, RecentRequests> sums = new HashMap<>();
        for (RequestsCounted response : responses) {
            for (RevisionRequests counts : response.getRevisionsList()) {
                sums.merge(new Key(counts.getServiceId(), counts.getRevision()),
                        new RecentRequests(counts.getLastMinute(), counts.getLastTenMinutes()),
                        RecentRequests::plus);
            }
        }
        return sums;
    }

    /** Returns the counts of all revisions of the services together. */
    static RecentRequests sum(Map<Key, RecentRequests> recent, List<String> serviceIds) {
        return recent.entrySet().stream().filter(entry -> serviceIds.contains(entry.getKey().serviceId()))
                .map(Map.Entry::getValue).reduce(NONE, RecentRequests::plus);
    }

    private RecentRequests plus(RecentRequests other) {
        return new RecentRequests(RequestArithmetic.sum(lastMinute, other.lastMinute),
                RequestArithmetic.sum(lastTenMinutes, other.lastTenMinutes));
    }
}
