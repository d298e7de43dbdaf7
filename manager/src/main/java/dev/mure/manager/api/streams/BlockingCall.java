package dev.mure.manager.api.streams;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The server's end of a streaming call as blocking reads and writes, for one thread that reads and one that writes. Whoever is slow makes
 * the other end wait: at most one message is kept here, since the next is asked for when it was taken.
 *
 * @param <I> what comes in
 * @param <O> what goes out
 */
public final class BlockingCall<I, O> implements StreamObserver<I> {

    private final ServerCallStreamObserver<O> out;
    /** Empty: nothing more comes. */
    private final BlockingQueue<Optional<I>> received = new LinkedBlockingQueue<>();
    private final Semaphore wakes = new Semaphore(0);
    private volatile boolean ended;

    private BlockingCall(ServerCallStreamObserver<O> out) {
        this.out = out;
    }

    /** Takes over a call; in the method that gRPC called to open it. */
    public static <I, O> BlockingCall<I, O> over(StreamObserver<O> observer) {
        BlockingCall<I, O> call = answering(observer);
        call.out.disableAutoRequest();
        call.out.request(1);
        return call;
    }

    /** The same of a call whose only request came already. */
    public static <I, O> BlockingCall<I, O> answering(StreamObserver<O> observer) {
        ServerCallStreamObserver<O> out = (ServerCallStreamObserver<O>) observer;
        BlockingCall<I, O> call = new BlockingCall<>(out);
        // Both only wake: gRPC's thread must not be the one that waits.
        out.setOnReadyHandler(call.wakes::release);
        out.setOnCancelHandler(() -> {
            call.wakes.release();
            call.received.add(Optional.empty());
        });
        return call;
    }

    /** The next message; empty when the other end has said all. */
    public Optional<I> read() throws StatusException, InterruptedException {
        return taken(received.take());
    }

    /** The same, for so long at most. */
    public Optional<I> read(Duration timeout) throws StatusException, InterruptedException {
        Optional<I> next = received.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
        if (next == null) {
            throw Status.DEADLINE_EXCEEDED.withDescription("nothing came within " + timeout.toMillis() + " ms")
                    .asException();
        }
        return taken(next);
    }

    private Optional<I> taken(Optional<I> next) throws StatusException {
        if (out.isCancelled()) {
            throw cancelled();
        }
        if (next.isPresent()) {
            out.request(1);
        } else {
            received.add(next); // Nor does anything come later.
        }
        return next;
    }

    /** Sends a message when the other end is ready for it. */
    public void write(O message) throws StatusException, InterruptedException {
        while (!out.isReady()) {
            requireOpen();
            wakes.acquire();
        }
        synchronized (this) {
            requireOpen();
            out.onNext(message);
        }
    }

    private void requireOpen() throws StatusException {
        if (ended || out.isCancelled()) {
            throw cancelled();
        }
    }

    private static StatusException cancelled() {
        return Status.CANCELLED.withDescription("the other end has gone").asException();
    }

    /** Ends the call well, unless it has ended. */
    public void complete() {
        end(out::onCompleted);
    }

    /** Ends the call with an error, unless it has ended. */
    public void fail(Throwable why) {
        end(() -> out.onError(why));
    }

    /** Who reads or writes on another thread waits no longer. */
    private synchronized void end(Runnable last) {
        if (!ended) {
            ended = true;
            if (!out.isCancelled()) {
                last.run();
            }
            received.add(Optional.empty());
            wakes.release();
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
