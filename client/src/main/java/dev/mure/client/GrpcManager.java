package dev.mure.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A manager at its gRPC port. */
final class GrpcManager implements Manager {

    private static final int PORT = 7370;
    /** Every manager's certificate has this name, wherever it is reached. */
    static final String SERVER_NAME = "mure-manager";
    private static final Pattern ADDRESS = Pattern.compile("([\\w.-]+|\\[[\\p{XDigit}:.]+])(?::(\\d{1,5}))?");

    private final String address;
    private final CertificateFile certificate;
    /** The last is in use. The others showed earlier certificates, and end with their calls. */
    private final Deque<ManagedChannel> channels = new ArrayDeque<>();
    private CertificateFile.@Nullable Content shown;
    private boolean closed;

    GrpcManager(String address, CertificateFile certificate) {
        Matcher parts = ADDRESS.matcher(address.strip());
        if (!parts.matches() || (parts.group(2) != null && Integer.parseInt(parts.group(2)) > 0xffff)) {
            throw new IllegalArgumentException(
                    "manager '" + address + "': expected HOST or HOST:PORT, for example manager1:" + PORT);
        }
        this.address = parts.group(2) == null ? parts.group() + ':' + PORT : parts.group();
        this.certificate = certificate;
    }

    private synchronized Channel channel() {
        if (closed) {
            throw Failures.closed();
        }
        CertificateFile.Content current = certificate.current();
        if (!current.equals(shown)) {
            channels.removeIf(earlier -> earlier.shutdown().isTerminated());
            channels.add(Grpc.newChannelBuilder(address, current.credentials())
                    .overrideAuthority(SERVER_NAME)
                    .maxInboundMessageSize(MESSAGE_BYTES)
                    .keepAliveTime(10, TimeUnit.SECONDS)
                    .keepAliveTimeout(5, TimeUnit.SECONDS)
                    .disableRetry()
                    .build());
            shown = current;
        }
        ManagedChannel channel = channels.getLast();
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            // gRPC's own pauses grow to two minutes, and a manager is back in seconds.
            channel.enterIdle();
        }
        return channel;
    }

    @Override
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Deadline deadline) {
        return ClientCalls.blockingUnaryCall(channel(), method, CallOptions.DEFAULT.withDeadline(deadline), request);
    }

    @Override
    public <Q, R> Answers<R> open(MethodDescriptor<Q, R> method, Q request) {
        BlockingClientCall<Q, R> call =
                ClientCalls.blockingV2ServerStreamingCall(channel(), method, CallOptions.DEFAULT, request);
        return new Answers<>() {
            @Override
            public @Nullable R next(Deadline deadline) {
                try {
                    return call.read(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
                } catch (StatusException e) {
                    throw e.getStatus().asRuntimeException(e.getTrailers());
                } catch (TimeoutException e) {
                    throw Failures.silent(e);
                } catch (InterruptedException e) {
                    throw Failures.interrupted();
                }
            }

            @Override
            public void close() {
                call.cancel("the client has read enough", null);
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
