package dev.mure.agent.dns;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import java.net.InetSocketAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves DNS over UDP, with one datagram per query and per response. */
@Sharable
final class UdpQueryHandler extends SimpleChannelInboundHandler<DatagramPacket> {

    private static final Logger log = LoggerFactory.getLogger(UdpQueryHandler.class);

    private final DnsResolver resolver;

    UdpQueryHandler(DnsResolver resolver) {
        this.resolver = resolver;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
        InetSocketAddress client = packet.sender();
        resolver.resolve(context.channel().eventLoop(), client, ByteBufUtil.getBytes(packet.content()), false,
                response -> {
                    var _ = context.writeAndFlush(new DatagramPacket(Unpooled.wrappedBuffer(response), client));
                });
    }

    /** Leaves the socket open, because all clients share it. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        log.warn("DNS query failed", cause);
    }
}
