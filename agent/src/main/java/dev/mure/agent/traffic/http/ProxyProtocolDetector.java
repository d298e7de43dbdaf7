package dev.mure.agent.traffic.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.ProtocolDetectionState;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import java.util.List;

/**
 * Takes the client's address from the PROXY protocol header with which a trusted proxy may start a connection. The
 * header is optional, so that the nodes and the proxy can be switched one after the other.
 */
final class ProxyProtocolDetector extends ByteToMessageDecoder {
    private final InboundConnection connection;

    ProxyProtocolDetector(InboundConnection connection) {
        this.connection = connection;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        ProtocolDetectionState state = HAProxyMessageDecoder.detectProtocol(in).state();
        if (state == ProtocolDetectionState.DETECTED) {
            context.pipeline().addAfter(context.name(), null, new HeaderHandler())
                    .addAfter(context.name(), null, new HAProxyMessageDecoder());
        }
        if (state != ProtocolDetectionState.NEEDS_MORE_DATA) {
            context.pipeline().remove(this);
        }
    }

    /** Lets nothing pass before a valid header. */
    private final class HeaderHandler extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            try {
                if (message instanceof HAProxyMessage header && context.channel().isActive()) {
                    HAProxyProxiedProtocol protocol = header.proxiedProtocol();
                    boolean tcp = protocol == HAProxyProxiedProtocol.TCP4 || protocol == HAProxyProxiedProtocol.TCP6;
                    connection.setPeer(
                            tcp ? NetUtil.createInetAddressFromIpAddressString(header.sourceAddress()) : null);
                    context.pipeline().remove(this);
                }
            } finally {
                ReferenceCountUtil.release(message);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            connection.logFailure(cause);
            connection.reset();
        }
    }
}
