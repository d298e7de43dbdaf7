package dev.mure.manager.api.streams;

import dev.mure.node.Deadline;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The server side of a streaming call as blocking reads and writes, for one reader thread and one writer thread. A slow
 * side applies backpressure to the other: at most one message is buffered, because the next is requested only when that
 * one is read.
 *
 * @param <I> the inbound message type
 * @param <O> the outbound message type
 */
public final class BlockingCall<I, O> implements StreamObserver<I> {

    private final ServerCallStreamObserver<O> out;
    /** An empty element marks the end of the input. */
    private final BlockingQueue<Optional<I>> received = new LinkedBlockingQueue<>();
    private final Semaphore wakeups = new Semaphore(0);
    private final CompletableFuture<Void> cancellation = new CompletableFuture<>();
    private volatile boolean ended;
    private volatile boolean failed;

    private BlockingCall(ServerCallStreamObserver<O> out) {
        this.out = out;
    }

    /** Wraps a bidirectional call. Must be called from the gRPC method that opens the call. */
    public static <I, O> BlockingCall<I, O> bidirectional(StreamObserver<O> observer) {
        BlockingCall<I, O> call = serverStreaming(observer);
        call.out.disableAutoRequest();
        call.out.request(1);
        return call;
    }

    /** Wraps a server-streaming call, whose only request has already arrived. */
    public static <I, O> BlockingCall<I, O> serverStreaming(StreamObserver<O> observer) {
        ServerCallStreamObserver<O> out = (ServerCallStreamObserver<O>) observer;
        BlockingCall<I, O> call = new BlockingCall<>(out);
        // Both handlers only signal, because gRPC's thread must not block.
        out.setOnReadyHandler(call.wakeups::release);
        out.setOnCancelHandler(() -> {
            call.wakeups.release();
            call.received.add(Optional.empty());
            call.cancellation.complete(null);
        });
        return call;
    }

    /** Fails the other call when the peer cancels this one, even if no thread reads or writes this one then. */
    void propagateCancellationTo(BlockingCall<?, ?> other) {
        var _ = cancellation.thenRun(() -> other.fail(cancelled()));
    }

    /** True if the peer has cancelled the call, or this side has failed it. */
    boolean isAborted() {
        return failed || out.isCancelled();
    }

    /** Returns the next message; empty when the peer has half-closed. */
    public Optional<I> read() throws StatusException, InterruptedException {
        return consume(received.take());
    }

    /** Like {@link #read()}, with a timeout. */
    public Optional<I> read(Duration timeout) throws StatusException, InterruptedException {
        Optional<I> next = received.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
        if (next == null) {
            throw Status.DEADLINE_EXCEEDED.withDescription("no message received within " + timeout.toMillis() + " ms")
                    .asException();
        }
        return consume(next);
    }

    /** True if {@link #read()} would not block. */
    boolean hasMessage() {
        return !received.isEmpty();
    }

    private Optional<I> consume(Optional<I> next) throws StatusException {
        if (out.isCancelled()) {
            throw cancelled();
        }
        if (next.isPresent()) {
            out.request(1);
        } else {
            received.add(next); // Keep the end marker for later reads.
        }
        return next;
    }

    /** Sends a message, blocking until the peer is ready for it. */
    public void write(O message) throws StatusException, InterruptedException {
        while (!out.isReady()) {
            requireOpen();
            wakeups.acquire();
        }
        send(message);
    }

    /** Like {@link #write(Object)}, with a timeout. */
    public void write(O message, Duration timeout) throws StatusException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        while (!out.isReady()) {
            requireOpen();
            if (!wakeups.tryAcquire(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)) {
                throw Status.DEADLINE_EXCEEDED.withDescription("no data accepted within " + timeout.toMillis() + " ms")
                        .asException();
            }
        }
        send(message);
    }

    private synchronized void send(O message) throws StatusException {
        requireOpen();
        out.onNext(message);
    }

    private void requireOpen() throws StatusException {
        if (ended || out.isCancelled()) {
            throw cancelled();
        }
    }

    private static StatusException cancelled() {
        return Status.CANCELLED.withDescription("the peer disconnected").asException();
    }

    /** Completes the call successfully, unless it has already ended. */
    public void complete() {
        end(out::onCompleted);
    }

    /** Fails the call, unless it has already ended. */
    public void fail(Throwable cause) {
        failed = true;
        end(() -> out.onError(cause));
    }

    /** Also unblocks the threads that are reading or writing. */
    private synchronized void end(Runnable closeAction) {
        if (!ended) {
            ended = true;
            if (!out.isCancelled()) {
                closeAction.run();
            }
            received.add(Optional.empty());
            wakeups.release();
        }
    }

    @Override
    public void onNext(I message) {
        received.add(Optional.of(message));
    }

    @Override
    public void onError(Throwable t) {
        received.add(Optional.empty());
    }

    @Override
    public void onCompleted() {
        received.add(Optional.empty());
    }
}
