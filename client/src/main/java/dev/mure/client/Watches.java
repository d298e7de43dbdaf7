package dev.mure.client;

import dev.mure.v1.ServiceProgress;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchClusterResponse;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import dev.mure.v1.WatchServiceRequest;

/** The streams that can resume at any manager, either from a state index or with a full snapshot. */
final class Watches {

    private Watches() {}

    static boolean isWatch(Object request) {
        return request instanceof WatchServiceRequest || request instanceof WatchEventsRequest
                || request instanceof WatchClusterRequest;
    }

    /** True if the manager reports that it has no leader. Another manager may have one. */
    static boolean isStale(Object response) {
        return (response instanceof WatchClusterResponse cluster && cluster.getStale())
                || (response instanceof ServiceProgress progress && progress.getStale());
    }

    /** Returns the request that resumes the stream after a response. */
    @SuppressWarnings("unchecked") // A builder builds its own type.
    static <Q> Q resumeAfter(Q request, Object response) {
        if (request instanceof WatchServiceRequest watch && response instanceof ServiceProgress progress
                && progress.hasService()) {
            // Resume by id, because the name may belong to another service by then.
            return (Q) watch.toBuilder().setService(progress.getService().getId()).setMinIndex(progress.getIndex())
                    .build();
        }
        if (request instanceof WatchEventsRequest watch && response instanceof WatchEventsResponse events) {
            return (Q) watch.toBuilder().setAfterIndex(events.getIndex()).build();
        }
        return request;
    }
}
