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
 * Clients that wait for a service poll its tasks in a tight loop. While the service is unchanged, this class delays a
 * response that the client already has, so that hundreds of such clients are cheap.
 */
final class LongPoll {

    private static final Duration LONGEST = Duration.ofSeconds(1);

    /**
     * Any index will do: the client has just read the service from this manager, and a quorum confirmed the manager's
     * state for that read.
     */
    private static final long ANY_INDEX = 1;

    private LongPoll() {}

    /** Builds the current response. */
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
            // The first message is the current status. Any later message signals a change since the read below.
            long index = watch.read(LONGEST.toMillis(), TimeUnit.MILLISECONDS).getIndex();
            // A stale read is enough: the local state is at least as new as the message just received.
            DockerResponse now = request.lastShown().tasks.of(List.of(index, request.query()),
                    () -> look.now(Consistency.CONSISTENCY_STALE));
            if (!request.lastShown().isStill(now) || !isFollowed(watch)) {
                return now;
            }
        } catch (TimeoutException | StatusException e) {
            // Changes cannot be watched, so respond immediately.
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

    /** True if the watch reports a change before the timeout. */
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
