package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.CloseOnFailure;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.SourcePorts;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.agent.traffic.datagrams.TunnelFrameDecoder;
import dev.mure.agent.traffic.datagrams.TunnelFrameEncoder;
import dev.mure.agent.traffic.tunnel.ConnectionPool.PoolKey;
import dev.mure.node.NodeAddress;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.TunnelRequest;
import dev.mure.v1.TunnelResponse;
import dev.mure.v1.VolumeSource;
import dev.mure.v1.VolumeStreamRequest;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Connects to tasks on other nodes through the tunnel servers of their agents. Futures complete on the given event
 * loop.
 */
public final class TunnelDialer {

    /** The maximum time from the connection attempt to the response. Allows for a lost packet and a busy host. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final SslContext tls;
    private final Predicate<String> isRemoved;
    private final ConnectionPool pool = new ConnectionPool();

    /**
     * @param isRemoved tests whether a node id was removed from the cluster
     */
    public TunnelDialer(SslContext tls, Predicate<String> isRemoved) {
        this.tls = tls;
        this.isRemoved = isRemoved;
    }

    /** Opens a tunnelled TCP connection to a task. */
    public CompletableFuture<Channel> connect(EventLoop loop, RouteTarget target, int port) {
        return connect(loop, target, TunnelRequest.newBuilder().setTargetPort(port));
    }

    /** Opens a tunnelled TCP connection on which the other agent announces its shutdown. */
    public CompletableFuture<Channel> connectWithNotices(EventLoop loop, RouteTarget target, int port) {
        return connect(loop, target, TunnelRequest.newBuilder().setTargetPort(port).setShutdownNotice(true));
    }

    /** Opens a tunnel for UDP flows to a task. */
    CompletableFuture<Channel> connectForDatagrams(EventLoop loop, RouteTarget target, int port) {
        return connect(loop, target, TunnelRequest.newBuilder().setDatagramPort(port));
    }

    /** Opens a stream to the node that serves a volume. */
    public CompletableFuture<TunnelStream> connectToVolume(EventLoop loop, VolumeSource source,
            VolumeStreamRequest request) {
        Attempt attempt = new Attempt(new PoolKey(loop, source.getNodeId(), source.getTrafficAddress()),
                TunnelRequest.newBuilder().setVolume(request).build());
        CompletableFuture<TunnelStream> opened = attempt.connection.thenApply(channel -> {
            TunnelStream stream = new TunnelStream(channel);
            channel.pipeline().addLast(stream.handler());
            return stream;
        });
        loop.execute(attempt::start);
        return opened;
    }

    private CompletableFuture<Channel> connect(EventLoop loop, RouteTarget target, TunnelRequest.Builder request) {
        Attempt attempt = new Attempt(new PoolKey(loop, target.getNodeId(), target.getTrafficAddress()),
                request.setTaskId(target.getTaskId()).build());
        attempt.start();
        return attempt.connection;
    }

    /** Releases a channel from {@link #connect} for reuse, after both sides have half-closed. */
    public static void release(Channel connection) {
        Optional.ofNullable(connection.pipeline().get(TunnelConnection.class)).ifPresent(TunnelConnection::release); // Absent if closed.
    }

    private final class Attempt {

        private final PoolKey key;
        private final TunnelRequest request;
        private final CompletableFuture<Channel> connection;

        Attempt(PoolKey key, TunnelRequest request) {
            this.key = key;
            this.request = request;
            connection = ProxyChannels.futureWithTimeout(TIMEOUT, key.loop());
        }

        void start() {
            Optional<TunnelConnection> pooled = pool.acquire(key);
            if (pooled.isPresent()) {
                // The pooled connection may have just been closed. The task has then not seen the request, so a retry
                // is safe.
                sendRequest(pooled.get(), _ -> resolveAndConnect());
            } else {
                resolveAndConnect();
            }
        }

        private void fail(Throwable cause) {
            connection.completeExceptionally(cause);
        }

        private void resolveAndConnect() {
            Optional<NodeAddress> address = NodeAddress.parse(key.address());
            if (address.isEmpty()) {
                fail(new IOException(key.address() + " is not HOST:PORT"));
                return;
            }
            Thread.ofVirtual().name("look-up-" + address.get().host()).start(() -> {
                try {
                    InetSocketAddress resolved = address.get().resolve().getFirst();
                    key.loop().execute(() -> connect(resolved));
                } catch (IOException e) {
                    key.loop().execute(() -> fail(new IOException("unknown host " + address.get().host(), e)));
                }
            });
        }

        private void connect(InetSocketAddress address) {
            Bootstrap bootstrap = new Bootstrap().group(key.loop())
                    .channel(NioSocketChannel.class)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(TIMEOUT.toMillis()))
                    .option(ChannelOption.ALLOCATOR, ProxyChannels.ALLOCATOR)
                    .handler(new ChannelInitializer<Channel>() {
                        @Override
                        protected void initChannel(Channel channel) {
                            SslHandler handshake = tls.newHandler(channel.alloc());
                            handshake.setHandshakeTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
                            channel.pipeline().addLast(TcpKeepAlive.INSTANCE, handshake,
                                    new TunnelFrameDecoder(TunnelResponse.parser()),
                                    new TunnelFrameEncoder(), CloseOnFailure.INSTANCE);
                            var _ = handshake.handshakeFuture().addListener(done -> onHandshakeDone(channel, done));
                        }
                    });
            SourcePorts.SYSTEM.connect(bootstrap, address, connected -> {
                if (!connected.isSuccess()) {
                    fail(connected.cause());
                }
            });
        }

        private void onHandshakeDone(Channel channel, Future<?> handshake) {
            Optional<Throwable> error = handshake.isSuccess()
                    ? verifyPeer(TunnelTls.peerNodeId(channel))
                    : Optional.of(unwrap(handshake.cause()));
            if (error.isPresent() || connection.isDone()) {
                error.ifPresent(this::fail);
                ProxyChannels.close(channel);
                return;
            }
            TunnelConnection tunnel = new TunnelConnection(channel, idle -> pool.release(key, idle));
            channel.pipeline().addLast(tunnel);
            sendRequest(tunnel, this::fail);
        }

        /** Unwraps a certificate error, because only that exception describes what is wrong with the certificate. */
        private static Throwable unwrap(Throwable failure) {
            return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                    .filter(CertificateException.class::isInstance)
                    .findFirst()
                    .orElse(failure);
        }

        /**
         * Verifies the peer's node id, so that a node that took over another node's address receives none of its
         * connections.
         */
        private Optional<Throwable> verifyPeer(String peer) {
            return peer.equals(key.nodeId()) && !isRemoved.test(peer)
                    ? Optional.empty()
                    : Optional.of(new IOException("node " + peer + " answers at " + key.address()));
        }

        /**
         * @param onClosed called if the connection turns out to be closed
         */
        private void sendRequest(TunnelConnection tunnel, Consumer<Throwable> onClosed) {
            CompletableFuture<Void> response = tunnel.sendRequest(request);
            var _ = response.whenComplete((_, rejection) -> {
                if (rejection == null) {
                    if (!connection.complete(tunnel.channel())) {
                        ProxyChannels.close(tunnel.channel()); // The attempt has timed out.
                    }
                } else if (tunnel.channel().isActive()) {
                    fail(rejection);
                } else if (!connection.isDone()) {
                    onClosed.accept(rejection);
                }
            });
            var _ = connection.whenComplete((_, _) -> {
                if (!response.isDone()) {
                    ProxyChannels.close(tunnel.channel());
                }
            });
        }
    }
}
