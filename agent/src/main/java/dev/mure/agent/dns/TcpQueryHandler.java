package dev.mure.agent.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves DNS over TCP. A connection may carry any number of queries; each response is sent as soon as it is available.
 */
final class TcpQueryHandler extends ChannelInitializer<Channel> {

    private static final Logger log = LoggerFactory.getLogger(TcpQueryHandler.class);

    private static final int MAX_CONNECTIONS = 1_000;
    private static final int IDLE_TIMEOUT_SECONDS = 10;

    private final DnsResolver resolver;
    private final AtomicInteger connections = new AtomicInteger();

    TcpQueryHandler(DnsResolver resolver) {
        this.resolver = resolver;
    }

    @Override
    protected void initChannel(Channel channel) {
        var _ = channel.closeFuture().addListener(_ -> connections.decrementAndGet());
        if (connections.incrementAndGet() > MAX_CONNECTIONS) {
            var _ = channel.close();
            return;
        }
        channel.pipeline().addLast(new ReadTimeoutHandler(IDLE_TIMEOUT_SECONDS, TimeUnit.SECONDS));
        DnsTcpFraming.addTo(channel.pipeline());
        channel.pipeline().addLast(new ConnectionHandler());
    }

    private final class ConnectionHandler extends SimpleChannelInboundHandler<ByteBuf> {

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf query) {
            if (!context.channel().isWritable()) { // A client that keeps sending queries without reading the responses would exhaust memory.
                var _ = context.close();
                return;
            }
            resolver.resolve(context.channel().eventLoop(), (InetSocketAddress) context.channel().remoteAddress(),
                    ByteBufUtil.getBytes(query), true, response -> {
                        var _ = context.writeAndFlush(Unpooled.wrappedBuffer(response));
                    });
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            log.debug("Closing DNS connection", cause);
            var _ = context.close();
        }
    }
}
