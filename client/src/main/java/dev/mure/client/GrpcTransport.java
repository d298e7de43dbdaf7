package dev.mure.client;

import dev.mure.client.transport.StreamMonitor;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.LoadBalancerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.NameResolverRegistry;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Calls a manager at its gRPC port. */
final class GrpcTransport implements ManagerTransport {

    private static final int DEFAULT_PORT = 7370;
    /** The name in every manager's certificate, regardless of its address. */
    static final String SERVER_NAME = "mure-manager";
    private static final Pattern ADDRESS = Pattern.compile("([\\w.-]+|\\[[\\p{XDigit}:.]+])(?::(\\d{1,5}))?");

    private final String address;
    private final CertificateFile certificate;
    /** The last channel is in use. The others have older certificates, and close when their calls complete. */
    private final Deque<ManagedChannel> channels = new ArrayDeque<>();
    private CertificateFile.@Nullable Content credentialsInUse;
    private boolean closed;

    GrpcTransport(String address, CertificateFile certificate) {
        Matcher parts = ADDRESS.matcher(address.strip());
        if (!parts.matches() || (parts.group(2) != null && Integer.parseInt(parts.group(2)) > 0xffff)) {
            throw new IllegalArgumentException(
                    "manager '" + address + "': expected HOST or HOST:PORT, for example manager1:" + DEFAULT_PORT);
        }
        this.address = parts.group(2) == null ? parts.group() + ':' + DEFAULT_PORT : parts.group();
        this.certificate = certificate;
        requireGrpcProviders();
    }

    /** Several of gRPC's jars have service files of the same name, which overwrite each other in a shaded jar. */
    private static void requireGrpcProviders() {
        if (LoadBalancerRegistry.getDefaultRegistry().getProvider("pick_first") == null
                || NameResolverRegistry.getDefaultRegistry().getProviderForScheme("dns") == null) {
            throw new IllegalStateException("gRPC's files in META-INF/services are incomplete: merge them when you"
                    + " build one jar, for example with the Maven Shade plugin's ServicesResourceTransformer");
        }
    }

    private synchronized Channel channel() {
        if (closed) {
            throw Failures.closed();
        }
        CertificateFile.Content current = certificate.current();
        if (!current.equals(credentialsInUse)) {
            channels.removeIf(old -> old.shutdown().isTerminated());
            channels.add(Grpc.newChannelBuilder(address, current.credentials())
                    .overrideAuthority(SERVER_NAME)
                    .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                    .keepAliveTime(10, TimeUnit.SECONDS)
                    .keepAliveTimeout(5, TimeUnit.SECONDS)
                    .disableRetry()
                    .build());
            credentialsInUse = current;
        }
        ManagedChannel channel = channels.getLast();
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            // Skip gRPC's reconnect backoff: it grows to two minutes, but a manager restarts in seconds.
            channel.enterIdle();
        }
        return channel;
    }

    @Override
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Deadline deadline) {
        return ClientCalls.blockingUnaryCall(channel(), method, CallOptions.DEFAULT.withDeadline(deadline), request);
    }

    @Override
    public <Q, R> Responses<R> open(MethodDescriptor<Q, R> method, Q request, boolean heartbeats) {
        Metadata headers = new Metadata();
        if (heartbeats) {
            headers.put(Metadata.Key.of(StreamMonitor.HEARTBEATS_HEADER, Metadata.ASCII_STRING_MARSHALLER), "true");
        }
        BlockingClientCall<Q, R> call = ClientCalls.blockingV2ServerStreamingCall(
                ClientInterceptors.intercept(channel(), MetadataUtils.newAttachHeadersInterceptor(headers)), method,
                CallOptions.DEFAULT, request);
        return new Responses<>() {
            @Override
            public @Nullable R next(Deadline deadline) {
                try {
                    return call.read(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
                } catch (StatusException e) {
                    throw e.getStatus().asRuntimeException(e.getTrailers());
                } catch (TimeoutException e) {
                    throw Failures.timedOut(e);
                } catch (InterruptedException e) {
                    throw Failures.interrupted();
                }
            }

            @Override
            public void close() {
                call.cancel("closed by the client", null);
            }
        };
    }

    @Override
    public <Q, R> ClientCall<Q, R> duplex(MethodDescriptor<Q, R> method, CallOptions options) {
        return channel().newCall(method, options);
    }

    @Override
    public synchronized void close() {
        closed = true;
        channels.forEach(ManagedChannel::shutdownNow);
    }

    @Override
    public String toString() {
        return address;
    }
}
