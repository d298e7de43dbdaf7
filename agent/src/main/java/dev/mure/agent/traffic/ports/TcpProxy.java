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

/** Passes on connections to published ports. Nothing is read from one until a task has taken it, so it can be tried with one after the other. */
public final class TcpProxy {

    /** How tasks are called for clients. */
    interface Calls {

        /** A connection to a task on the client's event loop, from which nothing was read yet. */
        CompletableFuture<Channel> connect(Channel client, RouteTarget target, int port);

        /** Takes one back, when both sides have said all. */
        void giveBack(RouteTarget target, Channel task);
    }

    private final EventLoopGroup loops;
    private final Class<? extends ServerSocketChannel> doors;
    private final LoadBalancer signpost;
    private final Calls calls;
    private final ConnectionLimiter passages;

    /** @param doors of the kind that belongs to the loops */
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

    /** Counts connections when they are accepted: once a port is closed, all that came to it are known. */
    private final class Accepted extends ChannelInboundHandlerAdapter {

        @Override
        public void channelRead(ChannelHandlerContext context, Object connection) {
            Channel client = (Channel) connection;
            if (passages.begin()) {
                var _ = client.closeFuture().addListener(_ -> passages.end());
                context.fireChannelRead(connection);
            } else {
                client.config().setOption(ChannelOption.SO_LINGER, 0);
                client.unsafe().closeForcibly(); // It has no event loop yet.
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
