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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Clients that wait for a service poll its tasks in a tight loop. While the service is unchanged, this class delays a
 * response that the client already has, so that hundreds of such clients are cheap.
 */
final class LongPoll {

    private static final Duration MAX_WAIT = Duration.ofSeconds(1);

    /**
     * Any index will do: the client has just read the service from this manager, and a quorum confirmed the manager's
     * state for that read.
     */
    private static final long ANY_INDEX = 1;

    private final ResponseCache cache = new ResponseCache();

    /** Builds the current response. */
    interface ResponseSupplier {
        DockerResponse.Document get(Consistency consistency) throws DockerApiException;
    }

    DockerResponse respond(DockerRequest request, String service, ResponseSupplier supplier)
            throws DockerApiException {
        if (request.pollState().isFirstPoll()) {
            return respondNow(request, supplier);
        }
        BlockingClientCall<WatchServiceRequest, ServiceProgress> watch =
                ClientCalls.blockingV2ServerStreamingCall(request.control(), ControlGrpc.getWatchServiceMethod(),
                        CallOptions.DEFAULT,
                        WatchServiceRequest.newBuilder().setService(service).setMinIndex(ANY_INDEX).build());
        try {
            // The first message is the current status. Any later message signals a change since the read below.
            long index = watch.read(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS).getIndex();
            // A stale read is enough: the local state is at least as new as the message just received.
            DockerResponse.Document response = cache.get(request.role() + " " + request.query(), index,
                    () -> supplier.get(Consistency.CONSISTENCY_STALE));
            request.reservation().settle(response.body().size());
            if (!request.pollState().recordAndCheckUnchanged(response) || !awaitChange(watch)) {
                return response;
            }
        } catch (TimeoutException | StatusException e) {
            // Changes cannot be watched, so respond immediately.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            watch.cancel("answered", null);
        }
        return respondNow(request, supplier);
    }

    private static DockerResponse respondNow(DockerRequest request, ResponseSupplier supplier)
            throws DockerApiException {
        DockerResponse.Document response = supplier.get(Consistency.CONSISTENCY_LINEARIZABLE);
        boolean _ = request.pollState().recordAndCheckUnchanged(response);
        return response;
    }

    /** True if the watch reports a change before the timeout. */
    private static boolean awaitChange(BlockingClientCall<WatchServiceRequest, ServiceProgress> watch)
            throws StatusException, InterruptedException {
        try {
            ServiceProgress _ = watch.read(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        }
    }
}
