package dev.mure.client;

import dev.mure.client.transport.LogResumption;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import dev.mure.v1.WatchServiceRequest;
import org.jspecify.annotations.Nullable;

/**
 * The position in a server stream. Watches and logs can resume from it at any manager.
 *
 * @param <Q> type of the request
 */
final class StreamPosition<Q> {

    private final @Nullable LogResumption log;
    private Object request;

    StreamPosition(Q request) {
        this.request = request;
        this.log = request instanceof ReadLogsRequest logs ? new LogResumption(logs) : null;
    }

    /** True for the streams that send their first message immediately. */
    boolean isWatch() {
        return request instanceof WatchServiceRequest || request instanceof WatchEventsRequest
                || request instanceof WatchClusterRequest;
    }

    boolean isResumable() {
        return isWatch() || log != null;
    }

    /** True for the streams that wait for future data, and therefore also for the end of an outage. */
    boolean isFollowing() {
        return isWatch() || (request instanceof ReadLogsRequest logs && logs.getRange().getFollow());
    }

    /** Records a response, and returns false if it is a duplicate. */
    boolean advance(Object response) {
        if (log != null && response instanceof ReadLogsResponse logs) {
            return log.advance(logs);
        }
        if (request instanceof WatchServiceRequest watch && response instanceof ServiceProgress progress
                && progress.hasService()) {
            // Resume by id, because the name may belong to another service by then.
            WatchServiceRequest.Builder resumed =
                    watch.toBuilder().setService(progress.getService().getId()).setMinIndex(progress.getIndex());
            if (progress.getService().getOutcome().hasGoal()) {
                resumed.setGoal(progress.getService().getOutcome().getGoal());
            }
            request = resumed.build();
        } else if (request instanceof WatchEventsRequest watch && response instanceof WatchEventsResponse events) {
            request = watch.toBuilder().setAfterIndex(events.getIndex()).build();
        }
        return true;
    }

    /** Returns the request for the rest of the stream. */
    @SuppressWarnings("unchecked") // A builder builds its own type.
    Q request() {
        return (Q) (log != null ? log.request() : request);
    }
}
