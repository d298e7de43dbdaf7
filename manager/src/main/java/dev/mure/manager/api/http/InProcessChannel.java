package dev.mure.manager.api.http;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ResponseBudget.Reservation;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Contexts;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A channel to the manager's own gRPC services, interceptors included, for servers that speak another protocol. Calls
 * go through an in-process transport, because those servers rely on its deadlines, cancellation and flow control.
 */
public final class InProcessChannel implements AutoCloseable {

    /** Names a call's reservation, because the transport does not carry the caller's context. */
    private static final Metadata.Key<String> RESERVATION =
            Metadata.Key.of("mure-reservation", Metadata.ASCII_STRING_MARSHALLER);

    private final List<ServerServiceDefinition> services;
    private final Map<String, Reservation> reservations = new ConcurrentHashMap<>();
    private final AtomicLong lastReservation = new AtomicLong();
    private final ExecutorService executor =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("in-process-call-", 0).factory());
    private final Server server;
    private final ManagedChannel channel;

    /**
     * Starts the in-process server and connects to it.
     *
     * @param services the services, which must trust {@link Caller#headers}
     * @throws IOException never, because no address is bound
     */
    public InProcessChannel(List<ServerServiceDefinition> services) throws IOException {
        this.services = List.copyOf(services);
        String name = InProcessServerBuilder.generateName();
        InProcessServerBuilder builder =
                InProcessServerBuilder.forName(name).executor(executor).intercept(new ReservationReceiver());
        services.forEach(builder::addService);
        server = builder.build().start();
        channel = InProcessChannelBuilder.forName(name).executor(executor).build();
    }

    List<ServerServiceDefinition> services() {
        return services;
    }

    ExecutorService executor() {
        return executor;
    }

    Channel forCaller(Caller caller) {
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(caller.headers()));
    }

    /** Returns a channel whose unary calls charge the lists that they build to the reservation. */
    Channel forCaller(Caller caller, Reservation reservation) {
        return ClientInterceptors.intercept(forCaller(caller), new ReservationSender(reservation));
    }

    private final class ReservationSender implements ClientInterceptor {

        private final Reservation reservation;

        ReservationSender(Reservation reservation) {
            this.reservation = reservation;
        }

        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    String id = Long.toString(lastReservation.incrementAndGet());
                    if (method.getType() == MethodType.UNARY) {
                        reservations.put(id, reservation);
                        headers.put(RESERVATION, id);
                    }
                    super.start(new SimpleForwardingClientCallListener<>(listener) {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            reservations.remove(id);
                            super.onClose(status, trailers);
                        }
                    }, headers);
                }
            };
        }
    }

    private final class ReservationReceiver implements ServerInterceptor {

        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
                ServerCallHandler<Q, R> next) {
            Reservation reservation = reservations.get(Objects.requireNonNullElse(headers.get(RESERVATION), ""));
            return reservation == null
                    ? next.startCall(call, headers)
                    : Contexts.interceptCall(reservation.context(), call, headers, next);
        }
    }

    /** Cancels the calls in flight. */
    @Override
    public void close() {
        channel.shutdownNow();
        server.shutdownNow();
        executor.shutdown();
    }
}
