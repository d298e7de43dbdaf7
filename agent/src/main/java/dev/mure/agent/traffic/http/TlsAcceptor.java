package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.CloseOnFailure;
import dev.mure.agent.traffic.connections.DeadlineTimer;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.AbstractSniHandler;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.Future;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Performs the TLS handshake with the certificate for the requested name, then installs the negotiated protocol. */
final class TlsAcceptor extends AbstractSniHandler<Optional<SslContext>> {
    /** One TLS record, which real clients stay far below. */
    private static final int MAX_HELLO_BYTES = 16 << 10;
    /** A fatal alert {@code unrecognized_name}, for which clients have a message that names the cause. */
    private static final byte[] UNRECOGNIZED_NAME = {21, 3, 3, 0, 2, 2, 112};

    private final InboundConnection connection;
    private final DeadlineTimer timer;

    TlsAcceptor(InboundConnection connection) {
        super(MAX_HELLO_BYTES, 0);
        this.connection = connection;
        timer = new DeadlineTimer(connection.channel.eventLoop(), connection::reset);
        timer.restart(HttpLimits.HEAD_TIMEOUT);
        DeadlineTimer untilClosed = timer; // The listener must not retain this handler.
        var _ = connection.channel.closeFuture().addListener(_ -> untilClosed.close());
    }

    @Override
    protected Future<Optional<SslContext>> lookup(ChannelHandlerContext context, @Nullable String name) {
        // Some health checks send the node's address as the name, which RFC 6066 forbids.
        if (name == null || NetUtil.isValidIpV4Address(name) || NetUtil.isValidIpV6Address(name)) {
            return context.executor().newSucceededFuture(connection.proxy.tls.fallback());
        }
        return context.executor()
                .newSucceededFuture(connection.proxy.hosts().find(name).flatMap(connection.proxy.tls::of));
    }

    @Override
    protected void onLookupComplete(ChannelHandlerContext context, @Nullable String name,
            Future<Optional<SslContext>> lookup) {
        HttpBudget.Quota handshakes = connection.proxy.budget.handshakes;
        if (!lookup.isSuccess() || lookup.getNow().isEmpty()) {
            var _ = context.writeAndFlush(Unpooled.wrappedBuffer(UNRECOGNIZED_NAME));
            var _ = context.close();
        } else if (!context.channel().isActive() || !handshakes.tryAcquire(1)) {
            connection.reset();
        } else {
            SslHandler tls = lookup.getNow().get().newHandler(context.alloc());
            tls.setHandshakeTimeoutMillis(0);
            var _ = tls.handshakeFuture().addListener(handshake -> {
                handshakes.release(1);
                timer.close();
                if (handshake.isSuccess()) {
                    installProtocol(tls.applicationProtocol());
                }
            });
            context.pipeline().addLast(CloseOnFailure.INSTANCE).replace(this, null, tls);
        }
    }

    private void installProtocol(@Nullable String negotiated) {
        connection.channel.pipeline().remove(CloseOnFailure.class);
        if (ApplicationProtocolNames.HTTP_2.equals(negotiated)) {
            Http2ServerConnection.install(connection);
        } else {
            Http1Downstream.install(connection);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        connection.reset();
    }
}
