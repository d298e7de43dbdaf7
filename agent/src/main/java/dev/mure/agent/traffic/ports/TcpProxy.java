package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.connections.ConnectionLimiter;
import dev.mure.agent.traffic.connections.HalfCloseHandler;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.agent.traffic.connections.TcpRelay;
import dev.mure.agent.traffic.ports.BindAddresses.Binding;
import dev.mure.v1.RouteTarget;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.ServerSocketChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Proxies TCP connections from published ports to tasks. Nothing is read from a client until a task has accepted, so a
 * connection can be retried with one task after another.
 */
public final class TcpProxy {

    /** Opens connections to tasks on behalf of clients. */
    interface Dialer {

        /** Connects to a task on the client's event loop. Nothing has been read from the returned channel. */
        CompletableFuture<Channel> connect(Channel client, RouteTarget target, int port);

        /** Releases a task connection after both sides have half-closed. */
        void release(RouteTarget target, Channel task);
    }

    private final EventLoopGroup loops;
    private final Function<Binding, ServerSocketChannel> serverChannels;
    private final LoadBalancer loadBalancer;
    private final Dialer dialer;
    private final ConnectionLimiter connectionLimiter;

    /**
     * @param serverChannels creates a channel, which must match the transport of the event loops
     */
    public TcpProxy(EventLoopGroup loops, Function<Binding, ServerSocketChannel> serverChannels,
            LoadBalancer loadBalancer, Dialer dialer,
            ConnectionLimiter connectionLimiter) {
        this.loops = loops;
        this.serverChannels = serverChannels;
        this.loadBalancer = loadBalancer;
        this.dialer = dialer;
        this.connectionLimiter = connectionLimiter;
    }

    public ChannelFuture createListener(Binding binding) {
        ChannelFactory<ServerSocketChannel> channels = () -> serverChannels.apply(binding);
        return new ServerBootstrap().group(loops)
                .channelFactory(channels)
                .handler(new AcceptHandler(binding.port()))
                .childOption(ChannelOption.ALLOCATOR, ProxyChannels.ALLOCATOR)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(TcpKeepAlive.INSTANCE, new HalfCloseHandler(),
                                new PreConnectBuffer());
                        channel.eventLoop().execute(() -> proxy(channel, binding.port()));
                    }
                })
                .register();
    }

    /**
     * Counts connections as they are accepted, so that all connections of a port are counted by the time it is closed.
     */
    private final class AcceptHandler extends ChannelInboundHandlerAdapter {
        private final PublishedPort port;

        AcceptHandler(PublishedPort port) {
            this.port = port;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object connection) {
            Channel client = (Channel) connection;
            PortTable.Destination destination = loadBalancer.table().ports().get(port);
            String service = destination == null ? "" : destination.route().getServiceName();
            if (connectionLimiter.tryAcquire(service)) {
                var _ = client.closeFuture().addListener(_ -> connectionLimiter.release(service));
                context.fireChannelRead(connection);
            } else {
                ProxyChannels.resetUnregistered(client);
            }
        }
    }

    private void proxy(Channel channel, PublishedPort port) {
        var _ = ConnectRetry.start(channel.eventLoop(), port, loadBalancer,
                (target, targetPort) -> dialer.connect(channel, target, targetPort))
                .whenComplete((connected, failure) -> {
                    connectionLimiter.onConnectFinished();
                    if (failure != null) {
                        ProxyChannels.reset(channel);
                        return;
                    }
                    var _ = TcpRelay.between(channel, connected.connection()).thenRun(() -> {
                        ProxyChannels.close(channel);
                        dialer.release(connected.selection().target(), connected.connection());
                    });
                    channel.pipeline().remove(PreConnectBuffer.class);
                });
    }

    /**
     * Buffers a client's data until a task is connected and this handler is removed from the pipeline. When a client
     * half-closes, the epoll transport reads all pending data even if auto-read is off.
     */
    private static final class PreConnectBuffer extends ChannelInboundHandlerAdapter {

        private final Queue<Object> buffered = new ArrayDeque<>();

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            buffered.add(message);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext context) {
            if (!buffered.isEmpty()) {
                buffered.forEach(context::fireChannelRead);
                buffered.clear();
                context.fireChannelReadComplete();
            }
        }
    }
}
