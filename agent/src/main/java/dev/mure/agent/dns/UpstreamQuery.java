package dev.mure.agent.dns;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;

/**
 * A query to one upstream server. Uses a socket of its own, so that an attacker cannot predict the port for a spoofed
 * response.
 */
final class UpstreamQuery {

    private final DnsRequest query;
    private final CompletableFuture<byte[]> response = new CompletableFuture<>();
    private final Channel channel;

    UpstreamQuery(EventLoop loop, DnsSockets sockets, InetSocketAddress server, DnsRequest query) {
        this.query = query;
        boolean tcp = query.isOverTcp();
        Bootstrap bootstrap = sockets.newClient(tcp).group(loop).handler(new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel newChannel) {
                if (tcp) {
                    DnsTcpFraming.addTo(newChannel.pipeline());
                }
                newChannel.pipeline().addLast(new ResponseHandler());
            }
        });
        if (!tcp) {
            bootstrap.option(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(DnsRequest.MAX_TCP_BYTES));
        }
        ChannelFuture connected = bootstrap.connect(server);
        channel = connected.channel();
        if (connected.isDone() && !connected.isSuccess()) {
            // If no socket could be created, a listener would be notified on a thread other than the event loop.
            response.completeExceptionally(connected.cause());
            return;
        }
        connected.addListener(future -> {
            if (future.isSuccess()) {
                var _ = channel.writeAndFlush(query.content());
            } else {
                response.completeExceptionally(future.cause());
            }
        });
    }

    /** Returns the response; fails if the server is unreachable or closes the connection. */
    CompletableFuture<byte[]> response() {
        return response;
    }

    void close() {
        var _ = channel.close();
    }

    private final class ResponseHandler extends SimpleChannelInboundHandler<Object> {

        @Override
        protected void channelRead0(ChannelHandlerContext context, Object message) {
            ByteBuf content = message instanceof ByteBufHolder packet ? packet.content() : (ByteBuf) message;
            byte[] bytes = ByteBufUtil.getBytes(content);
            if (query.isAnsweredBy(bytes)) {
                response.complete(bytes);
                var _ = context.close();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            response.completeExceptionally(new IOException("closed"));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            response.completeExceptionally(cause);
            var _ = context.close();
        }
    }
}
