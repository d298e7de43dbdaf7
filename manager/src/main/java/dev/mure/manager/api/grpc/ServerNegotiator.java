package dev.mure.manager.api.grpc;

import dev.mure.manager.state.limits.Limits;
import dev.mure.trust.grpc.BulkCalls;
import io.grpc.ServerCredentials;
import io.grpc.internal.FixedObjectPool;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.NettySslContextServerCredentials;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerAdapter;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;

/**
 * Negotiates TLS on a manager's port, with two additions that gRPC's public API lacks. It closes new connections while
 * the {@link HandshakeExecutor} is overloaded, and it enlarges the flow control window of {@linkplain BulkCalls bulk
 * calls}.
 *
 * <p>A call transfers at most one window per round trip, and the size for all calls must be small because of logs. Any
 * caller may request the larger window, because it is no larger than the message that a call may buffer anyway.
 */
final class ServerNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {

    private final InternalProtocolNegotiator.ProtocolNegotiator tls;
    private final HandshakeExecutor handshakes;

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
        Http2FrameListener grpcListener = handler.decoder().frameListener();
        handler.decoder().frameListener(new BulkHeaderListener(grpcListener, handler.connection()));
        return tls.newHandler(handler);
    }

    @Override
    public AsciiString scheme() {
        return tls.scheme();
    }

    @Override
    public void close() {
        tls.close();
    }

    /** Enlarges the windows of a stream and of its connection when the stream's headers request it. */
    private static final class BulkHeaderListener extends Http2FrameListenerDecorator {

        private final Http2Connection connection;

        BulkHeaderListener(Http2FrameListener delegate, Http2Connection connection) {
            super(delegate);
            this.connection = connection;
        }

        @Override
        public void onHeadersRead(ChannelHandlerContext context, int streamId, Http2Headers headers, int dependency,
                short weight, boolean exclusive, int padding, boolean endOfStream) throws Http2Exception {
            boolean isBulk = headers.get(AsciiString.cached(BulkCalls.HEADER)) != null;
            super.onHeadersRead(context, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
            Http2Stream stream = connection.stream(streamId);
            if (isBulk && stream != null) {
                enlargeWindow(connection.connectionStream());
                enlargeWindow(stream);
            }
        }

        private void enlargeWindow(Http2Stream stream) throws Http2Exception {
            Http2LocalFlowController controller = connection.local().flowController();
            controller.incrementWindowSize(stream, Limits.BULK_WINDOW_BYTES - controller.initialWindowSize(stream));
        }
    }
}
