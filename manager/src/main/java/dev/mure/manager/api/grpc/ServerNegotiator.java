package dev.mure.manager.api.grpc;

import dev.mure.manager.state.limits.Limits;
import dev.mure.trust.grpc.BulkCalls;
import dev.mure.trust.grpc.BulkWindows;
import io.grpc.ServerCredentials;
import io.grpc.internal.FixedObjectPool;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.NettySslContextServerCredentials;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerAdapter;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;

/**
 * Negotiates TLS on a manager's port, with three additions that gRPC's public API lacks. It closes new connections while
 * the {@link HandshakeExecutor} is overloaded, it enlarges the flow control window of {@linkplain BulkCalls bulk
 * calls}, and it installs the {@link GrpcConnection}.
 */
final class ServerNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {

    private final InternalProtocolNegotiator.ProtocolNegotiator tls;
    private final HandshakeExecutor handshakes;
    private final BulkWindows windows = new BulkWindows(Limits.BULK_WINDOWS);

    private ServerNegotiator(InternalProtocolNegotiator.ProtocolNegotiator tls, HandshakeExecutor handshakes) {
        this.handshakes = handshakes;
        this.tls = tls;
    }

    /** Returns TLS credentials that use this negotiator. */
    static ServerCredentials credentials(SslContext sslContext, HandshakeExecutor handshakes) {
        InternalProtocolNegotiator.ServerFactory tlsFactory =
                InternalNettyServerCredentials.toNegotiator(NettySslContextServerCredentials.create(sslContext));
        InternalProtocolNegotiator.ServerFactory factory =
                _ -> new ServerNegotiator(tlsFactory.newNegotiator(new FixedObjectPool<>(handshakes)), handshakes);
        return InternalNettyServerCredentials.create(factory);
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
        if (handshakes.isOverloaded()) {
            return new ChannelHandlerAdapter() {
                @Override
                public void handlerAdded(ChannelHandlerContext context) {
                    var _ = context.close();
                }
            };
        }
        windows.install(handler, headers -> headers.get(AsciiString.cached(BulkCalls.HEADER)) != null);
        return new GrpcConnection(tls.newHandler(handler));
    }

    @Override
    public AsciiString scheme() {
        return tls.scheme();
    }

    @Override
    public void close() {
        tls.close();
    }
}
