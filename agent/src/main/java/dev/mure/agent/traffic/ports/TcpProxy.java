package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.agent.traffic.connections.TcpKeepAlive;
import dev.mure.agent.traffic.connections.ConnectionLimiter;
import dev.mure.agent.traffic.connections.TcpRelay;
import dev.mure.agent.traffic.connections.HalfCloseHandler;

import dev.mure.agent.traffic.ports.BindAddresses.Opening;
import dev.mure.v1.RouteTarget;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.ServerSocketChannel;
import java.util.concurrent.CompletableFuture;

/**
 * Proxies TCP connections from published ports to tasks. Nothing is read from a client until a task has accepted, so a
 * connection can be retried with one task after another.
 */
public final class TcpProxy {

    /** Opens connections to tasks on behalf of clients. */
    interface Calls {

        /** Connects to a task on the client's event loop. Nothing has been read from the returned channel. */
        CompletableFuture<Channel> connect(Channel client, RouteTarget target, int port);

        /** Releases a task connection after both sides have half-closed. */
        void giveBack(RouteTarget target, Channel task);
    }

    private final EventLoopGroup loops;
    private final Class<? extends ServerSocketChannel> doors;
    private final LoadBalancer signpost;
    private final Calls calls;
    private final ConnectionLimiter passages;

    /**
     * @param serverChannelType must match the transport of the event loops
     */
    public TcpProxy(EventLoopGroup loops, Class<? extends ServerSocketChannel> doors, LoadBalancer signpost, Calls calls,
            ConnectionLimiter passages) {
        this.loops = loops;
        this.doors = doors;
        this.signpost = signpost;
        this.calls = calls;
        this.passages = passages;
    }

    public ChannelFuture listen(Opening opening) {
        return new ServerBootstrap().group(loops)
                .channel(doors)
                .handler(new Accepted())
                .childOption(ChannelOption.ALLOCATOR, ProxyChannels.BUFFERS)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(TcpKeepAlive.NOTICED, new HalfCloseHandler(), new PreConnectBuffer());
                        channel.eventLoop().execute(() -> passOn(channel, opening.port()));
                    }
                })
                .bind(opening.socket());
    }

    /**
     * Counts connections as they are accepted, so that all connections of a port are counted by the time it is closed.
     */
    private final class Accepted extends ChannelInboundHandlerAdapter {

        @Override
        public void channelRead(ChannelHandlerContext context, Object connection) {
            Channel client = (Channel) connection;
            if (passages.begin()) {
                var _ = client.closeFuture().addListener(_ -> passages.end());
                context.fireChannelRead(connection);
            } else {
                client.config().setOption(ChannelOption.SO_LINGER, 0);
                client.unsafe().closeForcibly(); // The channel has no event loop yet.
            }
        }
    }

    private void passOn(Channel channel, PublishedPort port) {
        var _ = ConnectRetry.begin(channel.eventLoop(), port, signpost,
                (target, number) -> calls.connect(channel, target, number))
                .whenComplete((found, failure) -> {
                    passages.found();
                    if (failure != null) {
                        ProxyChannels.reset(channel);
                        return;
                    }
                    var _ = TcpRelay.between(channel, found.task()).thenRun(() -> {
                        ProxyChannels.close(channel);
                        calls.giveBack(found.way().target(), found.task());
                    });
                    channel.pipeline().remove(PreConnectBuffer.class);
                });
    }
}
