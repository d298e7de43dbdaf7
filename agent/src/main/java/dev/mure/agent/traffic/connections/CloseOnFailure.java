package dev.mure.agent.traffic.connections;

import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes a tunnel connection on an I/O error or a protocol violation. */
@Sharable
public final class CloseOnFailure extends ChannelInboundHandlerAdapter {

    public static final CloseOnFailure INSTANCE = new CloseOnFailure();

    private static final Logger log = LoggerFactory.getLogger(CloseOnFailure.class);

    private CloseOnFailure() {}

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        log.debug("Closing connection with {}: {}", context.channel().remoteAddress(), cause.getMessage());
        ProxyChannels.close(context.channel());
    }
}
