package dev.mure.manager.api.common;

import com.google.protobuf.MessageLite;
import dev.mure.node.BatchQueue;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads a server stream in batches. The logs of tasks that write in turn have one response per line, and gRPC's
 * blocking iterator would switch threads for each. Beyond a batch, at most two responses are requested.
 *
 * @param <R> type of the responses
 */
public final class BatchedResponses<R extends MessageLite> {

    private static final int BATCH_BYTES = 16 << 10;
    private static final Duration BATCH_INTERVAL = Duration.ofMillis(5);
    /** With only one, the server would be paused and woken for each response. */
    private static final int REQUESTED = 2;

    /** Consumes responses. */
    public interface Sink<R> {
        void accept(List<R> batch) throws IOException;
    }

    private final ClientCall<?, R> call;
    private final BatchQueue<R> queue = new BatchQueue<>(BATCH_BYTES, BATCH_INTERVAL);
    private int toRequest = REQUESTED;
    private volatile @Nullable StatusRuntimeException failure;

    private BatchedResponses(ClientCall<?, R> call) {
        this.call = call;
    }

    /**
     * Calls a method and passes on its responses. The caller cancels the current context afterwards.
     *
     * @throws StatusRuntimeException if the call fails, after the responses that it has sent
     */
    public static <Q, R extends MessageLite> void read(Channel channel, MethodDescriptor<Q, R> method,
            CallOptions options, Q request, Sink<R> sink) throws IOException {
        // The listener never blocks, so it can run on the server's thread.
        ClientCall<Q, R> call = channel.newCall(method, options.withExecutor(Runnable::run));
        BatchedResponses<R> responses = new BatchedResponses<>(call);
        call.start(responses.new Listener(), new Metadata());
        call.sendMessage(request);
        call.halfClose();
        responses.drainTo(sink);
    }

    private void drainTo(Sink<R> sink) throws IOException {
        try {
            requestMore();
            for (Optional<List<R>> batch = queue.take(); batch.isPresent(); batch = queue.take()) {
                sink.accept(batch.get());
                requestMore();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        if (failure != null) {
            throw failure;
        }
    }

    private void requestMore() {
        int count;
        synchronized (this) {
            count = queue.isFull() ? 0 : toRequest;
            toRequest -= count;
        }
        if (count > 0) {
            call.request(count);
        }
    }

    private final class Listener extends ClientCall.Listener<R> {

        @Override
        public void onMessage(R response) {
            boolean hasCapacity;
            synchronized (BatchedResponses.this) {
                toRequest++;
                hasCapacity = queue.add(response, response.getSerializedSize());
            }
            if (hasCapacity) {
                requestMore();
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            failure = status.isOk() ? null : status.asRuntimeException(trailers);
            queue.close();
        }
    }
}
