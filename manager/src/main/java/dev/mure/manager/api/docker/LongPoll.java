package dev.mure.manager.api.docker;

import dev.mure.v1.Consistency;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.WatchServiceRequest;
import io.grpc.CallOptions;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Clients that wait for a service ask for its tasks over and over with hardly a pause. As long as nothing changes with the service the answer that
 * they have already is held back for a while, so that hundreds of them are cheap.
 */
final class LongPoll {

    private static final Duration LONGEST = Duration.ofSeconds(1);

    /** The client has just read the service here, for which a majority confirmed this manager's state. */
    private static final long ANY_INDEX = 1;

    private LongPoll() {}

    /** Makes the answer of the moment. */
    interface Look {
        DockerResponse now(Consistency consistency) throws DockerApiException;
    }

    static DockerResponse of(DockerRequest request, String service, Look look) throws DockerApiException {
        if (request.lastShown().isNothing()) {
            return shown(request, look);
        }
        BlockingClientCall<WatchServiceRequest, ServiceProgress> watch =
                ClientCalls.blockingV2ServerStreamingCall(request.control(), ControlGrpc.getWatchServiceMethod(),
                        CallOptions.DEFAULT,
                        WatchServiceRequest.newBuilder().setService(service).setMinIndex(ANY_INDEX).build());
        try {
            // The first tells how it is. What comes after that is a change since the look.
            long index = watch.read(LONGEST.toMillis(), TimeUnit.MILLISECONDS).getIndex();
            // This manager's own state is as new as what it has just told.
            DockerResponse now = request.lastShown().tasks.of(List.of(index, request.query()),
                    () -> look.now(Consistency.CONSISTENCY_STALE));
            if (!request.lastShown().isStill(now) || !isFollowed(watch)) {
                return now;
            }
        } catch (TimeoutException | StatusException e) {
            // Nobody can say whether something changes, so it is answered at once.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            watch.cancel("answered", null);
        }
        return shown(request, look);
    }

    private static DockerResponse shown(DockerRequest request, Look look) throws DockerApiException {
        DockerResponse now = look.now(Consistency.CONSISTENCY_LINEARIZABLE);
        boolean _ = request.lastShown().isStill(now);
        return now;
    }

    /** Whether something more comes in time. */
    private static boolean isFollowed(BlockingClientCall<WatchServiceRequest, ServiceProgress> watch)
            throws StatusException, InterruptedException {
        try {
            ServiceProgress _ = watch.read(LONGEST.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        }
    }
}
