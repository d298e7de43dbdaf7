package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.DeliveryTimer;
import dev.mure.agent.traffic.ports.PublishedPort;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.CodecException;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameStreamException;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A client's connection, and the first handler of its pipeline. Charges the connection's memory to the budget. */
final class InboundConnection extends ChannelDuplexHandler {
    private static final Logger log = LoggerFactory.getLogger(InboundConnection.class);

    /** A user event in the pipeline. */
    enum Event {
        /** The agent is stopping. */
        DRAIN
    }

    final ProxyContext proxy;
    final Channel channel;
    final PublishedPort port;
    final boolean tls;
    private @Nullable InetAddress peer;
    /** Cached, because every request needs it. */
    private String peerText;
    private long charged;
    private long writtenBytes;

    InboundConnection(ProxyContext proxy, Channel channel, PublishedPort port, boolean tls) {
        this.proxy = proxy;
        this.channel = channel;
        this.port = port;
        this.tls = tls;
        peer = ((InetSocketAddress) channel.remoteAddress()).getAddress();
        peerText = NetUtil.toAddressString(peer);
    }

    /**
     * Returns the address of the other side, or the one that it has named by the PROXY protocol; null if its header
     * names none, so that anybody may be the sender.
     */
    @Nullable InetAddress peer() {
        return peer;
    }

    String peerText() {
        return peerText;
    }

    /** Without an address, tasks and the log get that of the proxy. */
    void setPeer(@Nullable InetAddress address) {
        peer = address;
        if (address != null) {
            peerText = NetUtil.toAddressString(address);
        }
    }

    /** Creates a timer for this connection, or for one of its streams. */
    DeliveryTimer newTimer(Channel timed, Runnable onExpiry) {
        return new DeliveryTimer(timed, () -> writtenBytes, proxy.stallTimeout, onExpiry);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf bytes) {
            writtenBytes += bytes.readableBytes();
        }
        var _ = context.write(message, promise);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        charge(0);
        context.fireChannelActive();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (proxy.budget.hasBufferSpace()) {
            context.fireChannelRead(message);
        } else {
            ReferenceCountUtil.release(message);
            reset();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        proxy.budget.heap.release(charged);
        charged = 0;
        context.fireChannelInactive();
    }

    /** Sets the heap that the connection holds beyond the minimum, and resets the connection if that is too much. */
    void charge(long extraBytes) {
        long increase = HttpBudget.CONNECTION_COST + extraBytes - charged;
        if (increase == 0 || !channel.isActive()) {
            return;
        }
        if (increase < 0) {
            proxy.budget.heap.release(-increase);
        } else if (!proxy.budget.heap.tryAcquire(increase)) {
            reset();
            return;
        }
        charged += increase;
    }

    /** Anything that a client can cause stays out of the default log, which it could otherwise fill. */
    void logFailure(Throwable cause) {
        if (cause instanceof IOException || cause instanceof CodecException || cause instanceof Http2Exception
                || cause instanceof Http2FrameStreamException) {
            log.debug("HTTP connection from {} failed: {}", peerText, cause.toString());
        } else {
            log.warn("HTTP connection from {} failed", peerText, cause);
        }
    }

    /** Closes at once, bypassing the graceful shutdown of TLS and HTTP/2, so that nothing looks complete. */
    void reset() {
        if (channel.isOpen()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
            var _ = channel.pipeline().context(this).close();
        }
    }
}
