package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.CloseOnFailure;
import dev.mure.agent.traffic.connections.ConnectionLimiter;
import dev.mure.agent.traffic.connections.IdleTracker;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.agent.traffic.connections.TcpRelay;
import dev.mure.agent.traffic.connections.TunnelNotice;
import dev.mure.agent.traffic.datagrams.Datagram;
import dev.mure.agent.traffic.datagrams.FlowLimiter;
import dev.mure.agent.traffic.datagrams.TunnelFrameDecoder;
import dev.mure.agent.traffic.datagrams.TunnelFrameEncoder;
import dev.mure.v1.TunnelRequest;
import dev.mure.v1.TunnelResponse;
import dev.mure.v1.VolumeStreamRequest;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts tunnel connections from the agents of other nodes. Each request names a local task and port, and is either
 * connected to it or rejected with a reason.
 */
public final class TunnelServer {

    private static final Logger log = LoggerFactory.getLogger(TunnelServer.class);

    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(5);
    /** Longer than agents keep idle connections in their pools. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);
    private static final int MAX_IDLE_CONNECTIONS = 2_000;

    /** Set on a connection while the agent at its other end wants a {@link TunnelNotice}. */
    private static final AttributeKey<Boolean> WANTS_NOTICE = AttributeKey.valueOf("wants-shutdown-notice");

    private final EventLoopGroup loops;
    private final SslContext tls;
    private final LocalTaskDialer localDialer;
    private final Predicate<String> isRemoved;
    private final ConnectionLimiter connectionLimiter;
    private final FlowLimiter flowLimiter;
    private final IdleTracker<Channel> idleConnections = new IdleTracker<>(MAX_IDLE_CONNECTIONS);
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private volatile VolumeAcceptor volumes = (_, _, _) -> Optional.of("the agent is starting");

    /** Admits or refuses volume streams. */
    @FunctionalInterface
    public interface VolumeAcceptor {

        /**
         * Takes over the stream, or returns the reason for refusing it. Must not block.
         *
         * @param nodeId the authenticated peer
         */
        Optional<String> accept(String nodeId, VolumeStreamRequest request, TunnelStream stream);
    }

    /**
     * @param isRemoved tests whether a node id was removed from the cluster
     */
    public TunnelServer(EventLoopGroup loops, SslContext tls, LocalTaskDialer localDialer, Predicate<String> isRemoved,
            ConnectionLimiter connectionLimiter,
            FlowLimiter flowLimiter) {
        this.loops = loops;
        this.tls = tls;
        this.localDialer = localDialer;
        this.isRemoved = isRemoved;
        this.connectionLimiter = connectionLimiter;
        this.flowLimiter = flowLimiter;
    }

    public void acceptVolumeStreams(VolumeAcceptor acceptor) {
        volumes = acceptor;
    }

    /** Starts listening on one more address; close the returned channel to stop. Blocks. */
    Channel listen(InetSocketAddress address) throws IOException, InterruptedException {
        var bound = new ServerBootstrap().group(loops)
                .channel(NioServerSocketChannel.class)
                .childOption(ChannelOption.ALLOCATOR, ProxyChannels.ALLOCATOR)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        connections.add(channel);
                        SslHandler handshake = tls.newHandler(channel.alloc());
                        handshake.setHandshakeTimeout(HANDSHAKE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
                        channel.pipeline().addLast(TcpKeepAlive.INSTANCE, handshake,
                                new TunnelFrameDecoder(TunnelRequest.parser()),
                                new TunnelFrameEncoder(), CloseOnFailure.INSTANCE, new RequestHandler());
                    }
                })
                .bind(address)
                .await();
        if (!bound.isSuccess()) {
            throw new IOException(bound.cause().getMessage(), bound.cause());
        }
        return bound.channel();
    }

    /**
     * Closes all tunnel connections except those that are relaying a TCP connection. Those that carry HTTP requests get
     * a notice, because they would otherwise stay in use until this process exits.
     */
    public void shutDown() {
        for (Channel connection : connections) {
            connection.eventLoop().execute(() -> {
                if (!isRelaying(connection)) {
                    ProxyChannels.close(connection);
                } else if (Boolean.TRUE.equals(connection.attr(WANTS_NOTICE).get())) {
                    var _ = connection.writeAndFlush(TunnelNotice.SHUTDOWN);
                }
            });
        }
    }

    private static boolean isRelaying(Channel connection) {
        return connection.pipeline().get(RequestHandler.class) == null
                && connection.pipeline().get(DatagramTunnelHandler.class) == null;
    }

    /** Handles an idle tunnel connection that is waiting for a request. */
    private final class RequestHandler extends ChannelInboundHandlerAdapter {

        private Optional<ScheduledFuture<?>> idleTimer = Optional.empty();

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            startIdleTimer(context);
            if (connectionLimiter.isShuttingDown()) {
                context.executor().execute(() -> ProxyChannels.close(context.channel()));
            }
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext context) {
            stopIdleTimer(context);
        }

        private void startIdleTimer(ChannelHandlerContext context) {
            idleConnections.touch(context.channel()).ifPresent(ProxyChannels::close);
            idleTimer = Optional
                    .of(context.executor().schedule(() -> ProxyChannels.close(context.channel()),
                            IDLE_TIMEOUT.toMillis(),
                            TimeUnit.MILLISECONDS));
        }

        private void stopIdleTimer(ChannelHandlerContext context) {
            idleConnections.remove(context.channel());
            idleTimer.ifPresent(timer -> timer.cancel(false));
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (!(message instanceof TunnelRequest request)) {
                ReferenceCountUtil.release(message);
                ProxyChannels.close(context.channel());
                return;
            }
            stopIdleTimer(context);
            Channel channel = context.channel();
            String node = TunnelTls.peerNodeId(channel);
            if (isRemoved.test(node)) {
                reject(context, new IOException("node " + node + " was removed from the cluster"));
                ProxyChannels.close(channel);
                return;
            }
            if (request.hasVolume()) {
                startVolumeStream(context, node, request.getVolume());
                return;
            }
            // Count the connection now: until the task accepts it, nothing else would keep this process from exiting.
            String owner = "task " + request.getTaskId();
            if (!connectionLimiter.tryAcquireUnlessShuttingDown(owner)) {
                reject(context, new IOException("the agent of this node "
                        + (connectionLimiter.isShuttingDown()
                                ? "is shutting down"
                                : "has reached its connection limit")));
                return;
            }
            if (request.getDatagramPort() != 0) {
                connectionLimiter.onConnectFinished(); // Flows can be rerouted, so they do not count.
                connectionLimiter.release(owner);
                startDatagramTunnel(context, request);
                return;
            }
            var _ = localDialer.connect(channel.eventLoop(), request.getTaskId(), request.getTargetPort())
                    .whenComplete((task, failure) -> {
                        if (failure == null && channel.isActive()) {
                            channel.attr(WANTS_NOTICE).set(request.getShutdownNotice());
                            startRelay(channel, task, owner);
                            connectionLimiter.onConnectFinished();
                            return;
                        }
                        connectionLimiter.onConnectFinished();
                        connectionLimiter.release(owner);
                        if (failure == null) {
                            ProxyChannels.close(task);
                        } else if (channel.isActive()) {
                            reject(context, failure);
                        }
                    });
        }

        private void startVolumeStream(ChannelHandlerContext context, String node, VolumeStreamRequest request) {
            Channel channel = context.channel();
            TunnelStream stream = new TunnelStream(channel);
            Optional<String> refusal = volumes.accept(node, request, stream);
            if (refusal.isPresent()) {
                reject(context, new IOException(refusal.get()));
                return;
            }
            // The acceptor's writes are queued behind this method, so they follow the response.
            channel.pipeline().replace(this, null, stream.handler());
            var _ = channel.writeAndFlush(TunnelResponse.getDefaultInstance());
        }

        private void startDatagramTunnel(ChannelHandlerContext context, TunnelRequest request) {
            Channel channel = context.channel();
            if (!localDialer.acceptsDatagrams(request.getTaskId(), request.getDatagramPort())) {
                reject(context, new IOException("no task " + request.getTaskId() + " with a published port "
                        + request.getDatagramPort() + "/udp runs here"));
                return;
            }
            String node = TunnelTls.peerNodeId(channel);
            Datagram.prepareTunnel(channel);
            channel.pipeline().replace(this, null, new DatagramTunnelHandler(channel, localDialer, request.getTaskId(),
                    request.getDatagramPort(), flowLimiter, () -> isRemoved.test(node)));
            var _ = channel.writeAndFlush(TunnelResponse.getDefaultInstance());
        }

        private void reject(ChannelHandlerContext context, Throwable cause) {
            log.debug("Refused: {}", cause.getMessage());
            context.pipeline().get(TunnelFrameDecoder.class).expectMessage();
            var _ = context.writeAndFlush(TunnelResponse.newBuilder().setRefusal(String.valueOf(cause.getMessage()))
                    .setRefusedByTask(TaskRefusedException.isCauseOf(cause)).build());
            startIdleTimer(context);
        }

        private void startRelay(Channel channel, Channel task, String owner) {
            channel.pipeline().remove(this);
            var _ = channel.writeAndFlush(TunnelResponse.getDefaultInstance());
            var _ = TcpRelay.fromTunnel(channel, task).whenComplete((_, _) -> connectionLimiter.release(owner))
                    .thenRun(() -> {
                        ProxyChannels.close(task);
                        // Signal to the other agent that it may reuse the connection.
                        channel.pipeline().addLast(new RequestHandler());
                        channel.config().setAutoRead(true);
                        var _ = channel.writeAndFlush(TunnelResponse.getDefaultInstance());
                    });
        }
    }
}
