package dev.mure.client;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** {@link Failover} for gRPC's stubs. A call has a thread as long as it lasts. */
final class FailoverChannel extends Channel {

    private static final ExecutorService THREADS = Executors.newCachedThreadPool(work -> {
        Thread thread = new Thread(work, "mure-client");
        thread.setDaemon(true);
        return thread;
    });

    private final Failover failover;

    FailoverChannel(Failover failover) {
        this.failover = failover;
    }

    @Override
    public String authority() {
        return GrpcManager.SERVER_NAME;
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        Deadline end = Objects.requireNonNullElseGet(options.getDeadline(), Failover::never);
        if (method.getType().clientSendsOneMessage()) {
            return new Call<>(method, end, Objects.requireNonNullElse(options.getExecutor(), THREADS));
        }
        // What was typed into a command can't be repeated. So it begins at a manager that has just answered.
        failover.index(end);
        return failover.managers().preferred().duplex(method, options);
    }

    private final class Call<Q, R> extends ClientCall<Q, R> {
        private final MethodDescriptor<Q, R> method;
        private final Deadline end;
        private final Executor callbacks;
        private final Context context = Context.current();
        private final Context.CancellationListener cancellation =
                cancelled -> close(Contexts.statusFromCancelled(cancelled), null);
        private final FutureTask<Boolean> work = new FutureTask<>(this::run, true);
        /** Answers that the caller has asked for and not got. */
        private final Semaphore wanted = new Semaphore(0);
        /** Null before the start and after the end. */
        private ClientCall.@Nullable Listener<R> listener;
        private @Nullable Q request;

        Call(MethodDescriptor<Q, R> method, Deadline end, Executor executor) {
            this.method = method;
            this.end = end;
            callbacks = context.fixedContextExecutor(MoreExecutors.newSequentialExecutor(executor));
        }

        @Override
        public synchronized void start(ClientCall.Listener<R> listener, Metadata headers) {
            this.listener = listener;
            tell(caller -> caller.onHeaders(new Metadata()));
            context.addListener(cancellation, THREADS);
        }

        @Override
        public synchronized void request(int count) {
            wanted.release(Math.min(count, Integer.MAX_VALUE - wanted.availablePermits()));
        }

        @Override
        public void sendMessage(Q message) {
            request = message;
        }

        @Override
        public void halfClose() {
            THREADS.execute(work);
        }

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
            close(Status.CANCELLED.withDescription(message).withCause(cause), null);
        }

        private void run() {
            try {
                Q sent = Objects.requireNonNull(request, "no request was sent");
                if (method.getType().serverSendsOneMessage()) {
                    deliver(failover.call(method, sent, end));
                } else {
                    failover.read(method, sent, end, answer -> {
                        deliver(answer);
                        return false;
                    });
                }
                close(Status.OK, null);
            } catch (RuntimeException | Error e) {
                close(Status.fromThrowable(e), Status.trailersFromThrowable(e));
            }
        }

        private void deliver(R answer) {
            try {
                if (!wanted.tryAcquire(end.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS)) {
                    throw Status.DEADLINE_EXCEEDED.withDescription("not read in time").asRuntimeException();
                }
            } catch (InterruptedException e) {
                throw Failures.interrupted();
            }
            tell(caller -> caller.onMessage(answer));
        }

        private synchronized void tell(Consumer<ClientCall.Listener<R>> news) {
            ClientCall.Listener<R> caller = listener;
            if (caller != null) {
                callbacks.execute(() -> {
                    try {
                        news.accept(caller);
                    } catch (RuntimeException e) {
                        cancel("the caller failed to take an answer", e);
                    }
                });
            }
        }

        private synchronized void close(Status status, @Nullable Metadata trailers) {
            ClientCall.Listener<R> caller = listener;
            listener = null;
            if (caller != null) {
                callbacks.execute(() -> caller.onClose(status, trailers == null ? new Metadata() : trailers));
            }
            context.removeListener(cancellation);
            work.cancel(true);
        }
    }
}
