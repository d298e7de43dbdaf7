package dev.mure.client;

import dev.mure.v1.ServiceProgress;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchClusterResponse;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import dev.mure.v1.WatchServiceRequest;

/** The streams that any manager can go on with: by the state index, or with the whole picture anew. */
final class Watches {

    private Watches() {}

    static boolean isOne(Object request) {
        return request instanceof WatchServiceRequest || request instanceof WatchEventsRequest
                || request instanceof WatchClusterRequest;
    }

    /** Whether its manager says that it knows no leader: another one may. */
    static boolean isStale(Object answer) {
        return (answer instanceof WatchClusterResponse cluster && cluster.getStale())
                || (answer instanceof ServiceProgress progress && progress.getStale());
    }

    /** The request for what comes after that answer. */
    @SuppressWarnings("unchecked") // A builder builds its own type.
    static <Q> Q after(Q request, Object answer) {
        if (request instanceof WatchServiceRequest watch && answer instanceof ServiceProgress progress
                && progress.hasService()) {
            // By id: the name may be another service's by then.
            return (Q) watch.toBuilder().setService(progress.getService().getId()).setMinIndex(progress.getIndex())
                    .build();
        }
        if (request instanceof WatchEventsRequest watch && answer instanceof WatchEventsResponse events) {
            return (Q) watch.toBuilder().setAfterIndex(events.getIndex()).build();
        }
        return request;
    }
}
